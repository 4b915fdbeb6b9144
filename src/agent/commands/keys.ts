/** `folkmoot keys`: lists and changes the encryption keys of all members. */

import { Option } from 'commander';

import { refusalOfKeyChange } from '../../model/members/key-guard.ts';
import type { KeyChange, Remedies } from '../../model/members/key-guard.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { columns } from './columns.ts';
import type { CommandContext } from './command-context.ts';
import { booleanOption } from './flags.ts';
import { sorted } from './go-json.ts';
import { listKeys, outcomeOf } from './keys-outcome.ts';
import type { KeysOutcome } from './keys-outcome.ts';
import { printable } from './printable.ts';
import { showProgress } from './progress.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

interface KeysFlags {
  readonly install?: string;
  readonly use?: string;
  readonly remove?: string;
  readonly list: boolean;
  readonly configured: boolean;
  readonly force: boolean;
}

export const keysSubcommand: SubcommandSpec<KeysFlags> = {
  name: 'keys',
  summary: 'List, install, change or remove the encryption keys of all members.',
  usage: '[flags]',
  failure: 'the operation was refused, or a member failed or did not answer',
  details:
    'Give one of -install, -use, -remove and -list. To rotate keys: -install the new key, -use it, then -remove the ' +
    'old key. -use and -remove change nothing if a member would be locked out, or would undo the change at its next start.',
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
    booleanOption('--configured', "state that the members' configurations are already changed"),
    booleanOption('--force', 'check nothing, even if that locks a member out'),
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
    return withAgent(context, { failure: operation.failed }, (client) =>
      run(context, client, operation),
    );
  },
};

/** A cluster-wide keyring operation, together with Serf's messages for its start, success and failure. */
interface Operation {
  readonly begun: string;
  readonly done: string;
  readonly failed: string;
  /** The change to check against the list of all keys, before the operation runs. */
  readonly guarded?: KeyChange | undefined;
  readonly ask: (client: RpcClient, context: CommandContext) => Promise<KeysOutcome>;
  /** The advice if members do not answer. Default: to try again. */
  readonly afterSilence?: string;
}

function operations(flags: KeysFlags): Operation[] {
  const { install = '', use = '', remove = '', list } = flags;
  const chosen: Operation[] = [];
  if (install !== '') {
    chosen.push({
      begun: 'Installing key on all members...',
      done: 'Successfully installed key!',
      failed: 'Error installing key',
      ask: (client) => outcomeOf(client.installKey(install)),
    });
  }
  if (use !== '') {
    chosen.push({
      begun: 'Changing primary key on all members...',
      done: 'Successfully changed primary key!',
      failed: 'Error changing primary key',
      guarded: guardedChange('use', use, flags),
      ask: (client) => outcomeOf(client.useKey(use)),
      afterSilence: wayBack,
    });
  }
  if (remove !== '') {
    chosen.push({
      begun: 'Removing key on all members...',
      done: 'Successfully removed key!',
      failed: 'Error removing key',
      guarded: guardedChange('remove', remove, flags),
      ask: (client) => outcomeOf(client.removeKey(remove)),
    });
  }
  if (list) {
    chosen.push({
      begun: 'Asking all members for installed keys...',
      done: 'Keys gathered, listing cluster keys...',
      failed: 'Failed to gather member keys',
      ask: (client, context) => listKeys(context, client),
    });
  }
  return chosen;
}

function guardedChange(
  operation: KeyChange['operation'],
  given: string,
  { configured, force }: KeysFlags,
): KeyChange | undefined {
  // The agent also accepts a key with line breaks, such as the one at the end of a file.
  const key = Buffer.from(given, 'base64').toString('base64');
  return force ? undefined : { operation, key, isConfigured: configured };
}

async function run(
  context: CommandContext,
  client: RpcClient,
  operation: Operation,
): Promise<number> {
  context.out(`==> ${operation.begun}\n`);
  const outcome = await attempt(context, client, operation);
  if (typeof outcome === 'string') return fail(context, `${operation.failed}: ${outcome}`);
  if (outcome.error === '') showSuccess(context, operation, outcome);
  else showFailure(context, operation, outcome);
  warnOfPrimaryKeys(context, outcome);
  return outcome.error === '' ? 0 : 1;
}

/** Resolves to the outcome, or to the reason why the operation must not run. */
async function attempt(
  context: CommandContext,
  client: RpcClient,
  { guarded, ask }: Operation,
): Promise<KeysOutcome | string> {
  using _ = showProgress(context, 'waiting for all members');
  if (guarded !== undefined) {
    const listed = await listKeys(context, client, { key: guarded.key });
    const refusal = refusalOfKeyChange(guarded, listed, remediesOfGuard);
    if (refusal !== undefined) return refusal.map((line) => printable(line)).join('\n');
    // Members confirm the removal of any key. One that sends a message has not listed all its keys.
    const isUnknown =
      listed.responses > 0 && listed.messages.size === 0 && !listed.keys.has(guarded.key);
    if (guarded.operation === 'remove' && isUnknown)
      context.err('No member has listed this key. To see their keys, run: folkmoot keys -list\n');
  }
  return await ask(client, context);
}

const remediesOfGuard: Remedies = {
  install: 'folkmoot keys -install KEY',
  use: 'folkmoot keys -use KEY',
  force: '-force',
  configured: '-configured',
};

function showSuccess(context: CommandContext, { done }: Operation, outcome: KeysOutcome): void {
  context.out(`==> ${done}\n`);
  if (outcome.keys.size > 0) context.out(`\n${keyTable(outcome)}\n`);
  // Print the members' messages even on success. Only such a message reveals that a member truncated its key list.
  for (const [name, message] of sorted(outcome.messages)) {
    context.err(`${printable(name)}: ${printable(message)}\n`);
  }
}

function showFailure(
  context: CommandContext,
  { failed, afterSilence = tryAgain }: Operation,
  { error, messages, nodes, responses }: KeysOutcome,
): void {
  const table = columns(
    Array.from(sorted(messages), ([name, text]) => ['failed:', printable(name), printable(text)]),
  );
  context.err(table === '' ? '\n' : `${table}\n\n`);
  fail(context, `${failed}: ${error}`);
  const output = `${table}\n${error}`;
  for (const [pattern, remedy] of remedies) if (pattern.test(output)) fail(context, remedy);
  if (responses < nodes) fail(context, afterSilence);
}

/** Names no key, because standard error often ends up in a log. */
function warnOfPrimaryKeys(context: CommandContext, { primaryKeys, nodes }: KeysOutcome): void {
  if (primaryKeys === undefined || primaryKeys.size < 2) return;
  const shares = [...primaryKeys.values()].sort((a, b) => b - a).map((n) => `${n}/${nodes}`);
  context.err(
    `The members' primary keys differ (${shares.join(', ')}). Have all use the same one: folkmoot keys -use KEY\n`,
  );
}

/** Advice for errors that members report. The patterns match the messages of both Serf and Folkmoot. */
const remedies: readonly (readonly [output: RegExp, remedy: string])[] = [
  [/not enabled/i, 'Start all members with a key first: -encrypt or -keyring-file.'],
  [/primary key is not allowed/i, 'Have all members use another one first: folkmoot keys -use KEY'],
  [/not in the keyring/i, 'Give it to all members first: folkmoot keys -install KEY'],
];

const tryAgain =
  'The other members did not answer: try again. To find them, run: folkmoot reachability';

/** A second try would succeed as soon as the silent members count as failed, and so would hide that they are lost. */
const wayBack =
  'The other members did not answer. They may lack this key, and then cannot read the cluster any more. Do not remove the old key yet.\n' +
  'Go back with: folkmoot keys -use OLD. When folkmoot members lists them as alive, run -install and -use with the new key again.';

function keyTable({ keys, nodes }: KeysOutcome): string {
  return columns(
    Array.from(sorted(keys), ([key, count]) => [printable(key), `[${count}/${nodes}]`]),
  );
}
