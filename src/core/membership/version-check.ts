/**
 * Checks that the nodes in a remote member list and the local members have compatible protocol versions. Every node
 * must speak a version that all other nodes understand.
 *
 * Folkmoot is stricter than memberlist: each node must send all six version bytes, and the version ranges must overlap.
 * A memberlist application that breaks these rules could not join a Serf cluster either.
 */

import { nodeStateNumbers } from '../../model/members/member.ts';
import type { Versions } from '../../model/members/member.ts';
import type { NodeEntry } from '../../model/messages/message.ts';
import { ownVersions, versionsFromBytes } from '../../model/members/versions.ts';
import type { ViewScope } from '../scopes.ts';

/** Number of version bytes needed to read a node's version ranges. With fewer bytes, the ranges are ignored. */
const rangeBytesMin = 5;

interface Speaker {
  readonly name: string;
  readonly versions: Versions;
}

/**
 * Applies memberlist's version check, to both the memberlist protocol and the Serf (delegate) protocol. The allowed
 * range is the intersection of the version ranges of all alive nodes, remote and local. The current version of every
 * node, alive or not, must be in that range.
 * @returns why the nodes are incompatible, or `undefined` if they are compatible
 */
export function versionConflict(ctx: ViewScope, remote: readonly NodeEntry[]): string | undefined {
  // Both arrays already contain this node's versions. So the loops can skip other nodes with the same versions.
  const speakers: Speaker[] = [{ name: ctx.options.name, versions: ownVersions }];
  const ranges: Versions[] = [ownVersions];
  for (const { name, state, versions: bytes } of remote) {
    const versions = versionsFromBytes(bytes);
    if (versions === ownVersions) continue;
    const speaker = { name, versions };
    // Return at the first unsupported version. This limits the work on a very long list from an untrusted sender.
    const conflict = outside(speaker, ownRange);
    if (conflict !== undefined) return conflict;
    speakers.push(speaker);
    if (state === nodeStateNumbers.alive && (bytes?.length ?? 0) >= rangeBytesMin) {
      ranges.push(versions);
    }
  }
  for (const { name, nodeState, versions } of ctx.members.values()) {
    if (versions === ownVersions || nodeState === 'unknown') continue;
    speakers.push({ name, versions });
    if (nodeState === 'alive') ranges.push(versions);
  }
  return firstOutside(speakers, rangeOf(ranges));
}

interface Range {
  readonly protocol: readonly [min: number, max: number];
  readonly delegate: readonly [min: number, max: number];
}

function rangeOf(ranges: readonly Versions[]): Range {
  let [protocolMin, protocolMax, delegateMin, delegateMax] = [0, 255, 0, 255];
  for (const versions of ranges) {
    protocolMin = Math.max(protocolMin, versions.protocolMin);
    protocolMax = Math.min(protocolMax, versions.protocolMax);
    delegateMin = Math.max(delegateMin, versions.delegateMin);
    delegateMax = Math.min(delegateMax, versions.delegateMax);
  }
  return { protocol: [protocolMin, protocolMax], delegate: [delegateMin, delegateMax] };
}

const ownRange = rangeOf([ownVersions]);

function firstOutside(speakers: readonly Speaker[], range: Range): string | undefined {
  for (const speaker of speakers) {
    const conflict = outside(speaker, range);
    if (conflict !== undefined) return conflict;
  }
  return undefined;
}

function outside({ name, versions }: Speaker, { protocol, delegate }: Range): string | undefined {
  const { protocolCurrent, delegateCurrent } = versions;
  if (!isWithin(protocolCurrent, protocol)) {
    return `node ${name} speaks protocol ${protocolCurrent}, outside ${protocol.join('…')}`;
  }
  if (!isWithin(delegateCurrent, delegate)) {
    return `node ${name} speaks Serf protocol ${delegateCurrent}, outside ${delegate.join('…')}`;
  }
  return undefined;
}

function isWithin(version: number, [min, max]: readonly [number, number]): boolean {
  return version >= min && version <= max;
}
