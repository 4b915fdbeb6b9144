/** `folkmoot keys`: lists and changes the encryption keys of all members. */

import { Option } from 'commander';

import { FolkmootError } from '../../model/error.ts';
import type { RpcKeyReport } from '../../ports/rpc/answers.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { columns } from './columns.ts';
import type { CommandContext } from './command-context.ts';
import { booleanOption } from './flags.ts';
import { sorted } from './go-json.ts';
import { printable } from './printable.ts';
import { showProgress } from './progress.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';

interface KeysFlags {
  readonly install?: string;
  readonly use?: string;
  readonly remove?: string;
  readonly list: boolean;
}

export const keysSubcommand: SubcommandSpec<KeysFlags> = {
  name: 'keys',
  summary: 'List, install, change or remove the encryption keys of all members.',
  usage: '[flags]',
  failure: 'the operation failed on any member',
  details:
    'Give exactly one of the four flags. To rotate keys: -install the new key, -use it, then -remove the ' +
    'old key. It is safe to repeat an operation that has failed.',
  examples: [
    ['folkmoot keys -list', 'list each key, and how many members have it'],
    ['folkmoot keys -install "$KEY"', 'let all members decrypt with this key'],
    ['folkmoot keys -use "$KEY"', 'let all members encrypt with this key'],
  ],
  options: [
    new Option('--install <key>', 'add a key for decryption'),
    new Option('--use <key>', 'encrypt with this key; install it first'),
    new Option('--remove <key>', 'remove a key that is not in use'),
    booleanOption('--list', 'list the keys, and how many members have each'),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const chosen = operations(flags);
    const [operation, ...others] = chosen;
    if (operation === undefined) {
      return misuse(context, 'keys', 'Nothing to do: give -install, -use, -remove or -list.');
    }
    if (others.length > 0) {
      return fail(context, 'Only one of -install, -use, -remove, or -list allowed');
    }
    return withAgent(context, {}, (client) => run(context, client, operation));
  },
};

/** A cluster-wide keyring operation, together with Serf's messages for its start, success and failure. */
interface Operation {
  readonly begun: string;
  readonly done: string;
  readonly failed: string;
  readonly ask: (client: RpcClient) => Promise<RpcKeyReport>;
}

function operations({ install = '', use = '', remove = '', list }: KeysFlags): Operation[] {
  const chosen: Operation[] = [];
  if (install !== '') {
    chosen.push({
      begun: 'Installing key on all members...',
      done: 'Successfully installed key!',
      failed: 'Error installing key',
      ask: (client) => client.installKey(install),
    });
  }
  if (use !== '') {
    chosen.push({
      begun: 'Changing primary key on all members...',
      done: 'Successfully changed primary key!',
      failed: 'Error changing primary key',
      ask: (client) => client.useKey(use),
    });
  }
  if (remove !== '') {
    chosen.push({
      begun: 'Removing key on all members...',
      done: 'Successfully removed key!',
      failed: 'Error removing key',
      ask: (client) => client.removeKey(remove),
    });
  }
  if (list) {
    chosen.push({
      begun: 'Asking all members for installed keys...',
      done: 'Keys gathered, listing cluster keys...',
      failed: 'Failed to gather member keys',
      ask: (client) => client.listKeys(),
    });
  }
  return chosen;
}

async function run(
  context: CommandContext,
  client: RpcClient,
  { begun, done, failed, ask }: Operation,
): Promise<number> {
  context.out(`==> ${begun}\n`);
  let report: RpcKeyReport;
  try {
    using _ = showProgress(context, 'waiting for all members');
    report = await ask(client);
  } catch (error) {
    const messages = columns(failures(error));
    context.err(messages === '' ? '\n' : `${messages}\n\n`);
    fail(context, `${failed}: ${reasonOf(error)}`);
    const output = `${messages}\n${reasonOf(error)}`;
    for (const [pattern, remedy] of remedies) if (pattern.test(output)) fail(context, remedy);
    return 1;
  }
  context.out(`==> ${done}\n`);
  if (report.keys.size > 0) context.out(`\n${keyTable(report)}\n`);
  // Print the members' messages even on success. Only such a message reveals that a member truncated its key list.
  for (const [name, message] of sorted(report.messages)) {
    context.err(`${printable(name)}: ${printable(message)}\n`);
  }
  return 0;
}

/** Advice for errors that members report. The patterns match the messages of both Serf and Folkmoot. */
const remedies: readonly (readonly [output: RegExp, remedy: string])[] = [
  [/not enabled/i, 'Start all members with a key first: -encrypt or -keyring-file.'],
  [/primary key is not allowed/i, 'Have all members use another one first: folkmoot keys -use KEY'],
  [/not in the keyring/i, 'Give it to all members first: folkmoot keys -install KEY'],
  [
    /reported success/,
    'The other members did not answer: try again. To find them, run: folkmoot reachability',
  ],
];

function keyTable({ keys, nodes }: RpcKeyReport): string {
  return columns(
    Array.from(sorted(keys), ([key, count]) => [printable(key), `[${count}/${nodes}]`]),
  );
}

/** Extracts each member's message from the body of an error response. */
function failures(error: unknown): string[][] {
  if (!FolkmootError.is(error)) return [];
  const body = error.details['body'];
  const messages = isReport(body) ? body.Messages : undefined;
  return Array.from(sorted(messages ?? []), ([name, message]) => [
    'failed:',
    printable(name),
    printable(message),
  ]);
}

function isReport(body: unknown): body is { Messages: ReadonlyMap<string, string> | null } {
  return typeof body === 'object' && body !== null && 'Messages' in body;
}
