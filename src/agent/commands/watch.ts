/** `folkmoot watch`: shows the instances of a service and their changes. */

import { isDeepStrictEqual } from 'node:util';

import { Option } from 'commander';
import { fromEvent, ignoreElements, lastValueFrom, of, takeUntil, tap } from 'rxjs';
import type { Observable } from 'rxjs';

import type { ServiceInstance } from '../../registry/api.ts';
import type { WatchRecord } from '../../ports/rpc/extensions/registry-commands.ts';
import { endpointOf } from '../../model/endpoint.ts';
import type { CommandContext } from './command-context.ts';
import { formatOption } from './flags.ts';
import { demandFormat, durationMs, ownFailure, selectionBody, selectionOptions } from './own.ts';
import type { SelectionFlags } from './own.ts';
import { printable } from './printable.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

interface WatchFlags extends SelectionFlags {
  readonly format: string;
  readonly settle: string;
}

export const watchSubcommand: SubcommandSpec<WatchFlags> = {
  name: 'watch',
  summary: 'Show the instances of a service, and each change, until Ctrl-C.',
  usage: '[flags] <service>',
  failure: 'the agent ends; Ctrl-C gives 0',
  details:
    'A line for each instance: + for those there are at first or that come, ~ for changed ones, - for ' +
    'those that go. With -format=json a line for each change, with all instances.',
  examples: [
    ['folkmoot watch api', 'as it happens'],
    ['folkmoot watch -settle 1s -format=json api', 'bursts as one, a line of JSON for each'],
  ],
  options: [
    ...selectionOptions(),
    new Option('--settle <duration>', 'report changes once there were none for so long').default(
      '0',
      '0',
    ),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [service, ...more] = positionals;
    if (service === undefined) return misuse(context, 'watch', 'A service must be named.');
    if (more.length > 0) return misuse(context, 'watch', 'One service at a time.');
    const show = demandFormat(flags.format) === 'json' ? jsonLine : textLines;
    const settleMs = durationMs('settle', flags.settle);
    const body = { service, ...selectionBody(flags), settleMs };
    return withAgent(
      context,
      (client) => follow(context, client.follow('folkmoot-watch', body), show),
      { handlesInterrupt: true },
    );
  },
};

type Show = (change: Change) => string;

interface Change extends WatchRecord {
  readonly added: readonly ServiceInstance[];
  readonly removed: readonly ServiceInstance[];
  readonly changed: readonly ServiceInstance[];
}

/** Runs until Ctrl-C (exit code 0), or until the agent disconnects (exit code 1). */
async function follow(
  context: CommandContext,
  record$: Observable<unknown>,
  show: Show,
): Promise<number> {
  const { signal, out } = context;
  let before: readonly ServiceInstance[] = [];
  const print = (value: unknown): void => {
    const record = value as WatchRecord; // Agents of this package send this type.
    const { instances } = record;
    out(show({ ...record, ...changesBetween(before, instances) }));
    before = instances;
  };
  const interrupted$ = signal.aborted ? of(undefined) : fromEvent(signal, 'abort');
  try {
    const shown$ = record$.pipe(takeUntil(interrupted$), tap(print), ignoreElements());
    await lastValueFrom(shown$, { defaultValue: undefined });
  } catch (error) {
    return ownFailure(context, error);
  }
  if (signal.aborted) return 0;
  return fail(context, 'The agent has left, or takes no part in the registry any more.');
}

/**
 * Compares the instances, because the agent skips records when the output is read slowly: the next
 * record then contains their changes too.
 */
function changesBetween(
  before: readonly ServiceInstance[],
  now: readonly ServiceInstance[],
): Pick<Change, 'added' | 'removed' | 'changed'> {
  const old = new Map(before.map((instance) => [keyOf(instance), instance]));
  const kept = new Set(now.map(keyOf));
  return {
    added: now.filter((instance) => !old.has(keyOf(instance))),
    removed: before.filter((instance) => !kept.has(keyOf(instance))),
    changed: now.filter((instance) => {
      const previous = old.get(keyOf(instance));
      return previous !== undefined && !isDeepStrictEqual(previous, instance);
    }),
  };
}

function keyOf({ node, id }: ServiceInstance): string {
  return JSON.stringify([node, id]);
}

function jsonLine(change: Change): string {
  return `${JSON.stringify(change)}\n`;
}

function textLines({ added, removed, changed }: Change): string {
  const lines = [
    ...removed.map((instance) => `- ${instanceText(instance)}`),
    ...changed.map((instance) => `~ ${instanceText(instance)}`),
    ...added.map((instance) => `+ ${instanceText(instance)}`),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

function instanceText(instance: ServiceInstance): string {
  const { node, id, status, mode, nodeStatus, tags, zone } = instance;
  const reason = instance.maintenanceReason || instance.nodeMaintenanceReason;
  const parts = [
    endpointOf(instance),
    `node=${node}`,
    `id=${id}`,
    status,
    ...(mode === 'serving' ? [] : [mode]),
    ...(reason ? [`reason=${JSON.stringify(reason)}`] : []),
    ...(nodeStatus === 'alive' ? [] : [`node-${nodeStatus}`]),
    ...(zone === '' ? [] : [`zone=${zone}`]),
    ...(tags.length === 0 ? [] : [`tags=${tags.join(',')}`]),
  ];
  return printable(parts.join(' '));
}
