/** `folkmoot watch`: shows the instances of a service and their changes. */

import { isDeepStrictEqual } from 'node:util';

import type { Observable } from 'rxjs';

import type { ServiceInstance } from '../../registry/api.ts';
import type { WatchRecord } from '../../ports/rpc/extensions/registry-commands.ts';
import { endpointOf } from '../../model/addresses/endpoint.ts';
import type { CommandContext } from './command-context.ts';
import { requireFormat, durationMs, formatOption, optionWithDefault } from './flags.ts';
import { ownFailure, selectionBody, selectionOptions } from './own.ts';
import type { SelectionFlags } from './own.ts';
import { printable } from './printable.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { untilOver, withAgent } from './with-agent.ts';

interface WatchFlags extends SelectionFlags {
  readonly format: string;
  readonly settle: string;
}

export const watchSubcommand: SubcommandSpec<WatchFlags> = {
  name: 'watch',
  summary: 'Show the instances of a service, and each change, until Ctrl-C.',
  usage: '[flags] <service>',
  failure: 'the agent stops',
  details:
    'Prints a line for each instance: + if it is present or added, ~ if it has changed, - if it is removed. ' +
    'With -format=json, each change is one line that lists all instances.',
  examples: [
    ['folkmoot watch api', 'print each change'],
    [
      'folkmoot watch -settle 1s -format=json api',
      'merge bursts of changes, and print a line of JSON for each',
    ],
  ],
  options: [
    ...selectionOptions(),
    optionWithDefault(
      '--settle <duration>',
      'wait for this much quiet time before reporting changes',
      '0',
    ),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [service, ...more] = positionals;
    if (service === undefined) return misuse(context, 'watch', 'A service must be named.');
    if (more.length > 0) return misuse(context, 'watch', 'One service at a time.');
    const show = requireFormat(flags.format) === 'json' ? jsonLine : textLines;
    const settleMs = durationMs('settle', flags.settle);
    const body = { service, ...selectionBody(flags), settleMs };
    return withAgent(context, { handlesInterrupt: true, isOwn: true }, (client) =>
      follow(context, client.follow('folkmoot-watch', body), show),
    );
  },
};

type Show = (change: Change) => string;

interface Change extends WatchRecord {
  readonly added: readonly ServiceInstance[];
  readonly removed: readonly ServiceInstance[];
  readonly changed: readonly ServiceInstance[];
}

/** Shows changes to the instances until Ctrl-C (exit code 0), or until the agent disconnects (exit code 1). */
async function follow(
  context: CommandContext,
  record$: Observable<unknown>,
  show: Show,
): Promise<number> {
  const { signal, out } = context;
  let before: readonly ServiceInstance[] = [];
  const print = (value: unknown): void => {
    const record = value as WatchRecord; // The cast is safe: the agent sends this type.
    const { instances } = record;
    out(show({ ...record, ...changesBetween(before, instances) }));
    before = instances;
  };
  try {
    await untilOver(record$, signal, print);
  } catch (error) {
    return ownFailure(context, error);
  }
  if (signal.aborted) return 0;
  return fail(context, 'The agent has left, or takes no part in the registry any more.');
}

/**
 * Computes the changes between two lists of service instances. The agent sends whole lists instead of changes, so that
 * it can skip updates for a slow client.
 */
function changesBetween(
  before: readonly ServiceInstance[],
  now: readonly ServiceInstance[],
): Pick<Change, 'added' | 'removed' | 'changed'> {
  const old = new Map(before.map((instance) => [instanceKeyOf(instance), instance]));
  const current = new Set(now.map(instanceKeyOf));
  return {
    added: now.filter((instance) => !old.has(instanceKeyOf(instance))),
    removed: before.filter((instance) => !current.has(instanceKeyOf(instance))),
    changed: now.filter((instance) => {
      const previous = old.get(instanceKeyOf(instance));
      return previous !== undefined && !isDeepStrictEqual(previous, instance);
    }),
  };
}

function instanceKeyOf({ node, id }: ServiceInstance): string {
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
