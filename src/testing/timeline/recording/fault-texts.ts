/** The words for the faults of the network that a test causes by hand. They are those of a schedule, if it has any. */

import type { Links } from '../../fault-event.ts';
import type { LinkConditions, Protocol } from '../../network/link.ts';
import { describeFault, joinNames } from '../../schedules/fault-words.ts';

/** `names` are those of all servers. */
export function describeCut(
  { from, to, protocol, isOneWay }: Links & { readonly isOneWay: boolean },
  names: readonly string[],
): string {
  const named = new Set([...(from ?? []), ...(to ?? [])]);
  if (from === undefined || to === undefined || !names.every((name) => named.has(name))) {
    const text = isOneWay
      ? `nothing from ${describeSide(from)} reaches ${describeSide(to)}`
      : `nothing passes between ${describeSide(from)} on one side and ${describeSide(to)} on the other`;
    return text + describeProtocol(protocol);
  }
  const isInbound = isOneWay && from.length > to.length;
  const way: 'to' | 'from' = isInbound ? 'to' : 'from';
  const cut = { kind: 'cut', nodes: isInbound ? to : from, ...(isOneWay && { way }) } as const;
  return describeFault(cut) + describeProtocol(protocol);
}

export function describeLinkChange(
  { from, to, protocol }: Links,
  change: Partial<LinkConditions>,
): string {
  const links = `the links from ${describeSide(from)} to ${describeSide(to)}`;
  return `${links} change${describeProtocol(protocol)}: ${describeConditions(change)}`;
}

export function describeNetworkChange(
  change: Partial<LinkConditions>,
  { lossRate, delay }: LinkConditions,
): string {
  if (Object.keys(change).every((key) => key === 'lossRate' || key === 'delay')) {
    return describeFault({ kind: 'disturb', lossRate, delayMs: delay.maxMs });
  }
  return `the network changes: ${describeConditions(change)}`;
}

function describeConditions({ delay, ...others }: Partial<LinkConditions>): string {
  const parts = Object.entries(others).map(([name, value]) => `${name} ${value}`);
  if (delay !== undefined) parts.push(`delay ${delay.minMs} to ${delay.maxMs} ms`);
  return parts.join(', ');
}

function describeSide(nodes: readonly string[] | undefined): string {
  return nodes === undefined ? 'any server' : joinNames(nodes);
}

function describeProtocol(protocol: Protocol): string {
  return protocol === 'all' ? '' : ` (only ${protocol})`;
}
