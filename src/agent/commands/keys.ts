/** `folkmoot keys`: lists and changes the encryption keys of all members. */

import { Option } from 'commander';

import { FolkmootError } from '../../model/error.ts';
import type { RpcKeyReport } from '../../ports/rpc/answers.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { columns } from './columns.ts';
import type { CommandContext } from './command-context.ts';
import { byBytes } from './go-json.ts';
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
  failure: 'any member failed to do it',
  details:
    'Exactly one of the four. To change the key: -install the new one, -use it, then -remove the ' +
    'old one. Fails unless every member did it; to try again does no harm.',
  examples: [
    ['folkmoot keys -list', 'each key, and how many members have it'],
    ['folkmoot keys -install "$KEY"', 'let all members read what it encrypts'],
    ['folkmoot keys -use "$KEY"', 'encrypt with it from now on'],
  ],
  options: [
    new Option('--install <key>', 'add a key, to read with'),
    new Option('--use <key>', 'encrypt with a key that all members have'),
    new Option('--remove <key>', 'remove a key that is not in use'),
    new Option('--list', 'show which keys there are, and on how many members').default(false),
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
    return withAgent(context, (client) => run(context, client, operation));
  },
};

/** An operation on the keys of all members, with Serf's messages for it. */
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
    const said = `${messages}\n${reasonOf(error)}`;
    for (const [pattern, remedy] of remedies) if (pattern.test(said)) fail(context, remedy);
    return 1;
  }
  context.out(`==> ${done}\n`);
  if (report.keys.size > 0) context.out(`\n${keyTable(report)}\n`);
  // Serf counts a truncated list of keys as a success; the members' messages mention the
  // truncation.
  for (const [name, message] of byName(report.messages)) {
    context.err(`${printable(name)}: ${printable(message)}\n`);
  }
  return 0;
}

/** Remedies for errors that members report, found by the wording of Serf's versions and ours. */
const remedies: readonly (readonly [said: RegExp, remedy: string])[] = [
  [/not enabled/i, 'Start all members with a key first: -encrypt or -keyring-file.'],
  [/primary key is not allowed/i, 'Have all members use another one first: folkmoot keys -use KEY'],
  [/not in the keyring/i, 'Give it to all members first: folkmoot keys -install KEY'],
  [/reported success/, 'The others did not answer: try again. Who they are: folkmoot reachability'],
];

function keyTable({ keys, nodes }: RpcKeyReport): string {
  return columns(byName(keys).map(([key, count]) => [printable(key), `[${count}/${nodes}]`]));
}

/** The message of each member, from the body of an error response. */
function failures(error: unknown): string[][] {
  if (!FolkmootError.is(error)) return [];
  const body = error.details['body'];
  const messages = isReport(body) ? body.Messages : undefined;
  return byName(messages ?? new Map()).map(([name, message]) => [
    'failed:',
    printable(name),
    printable(message),
  ]);
}

function isReport(body: unknown): body is { Messages: ReadonlyMap<string, string> | null } {
  return typeof body === 'object' && body !== null && 'Messages' in body;
}

function byName<T>(entries: Iterable<readonly [string, T]>): (readonly [string, T])[] {
  return Array.from(entries).sort(([a], [b]) => byBytes(a, b));
}
