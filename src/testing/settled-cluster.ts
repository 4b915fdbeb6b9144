/**
 * Builds the state of a long-running cluster in which all nodes know each other. The nodes share the member records to
 * save memory.
 */

import type { EngineOptions } from '../core/options.ts';
import { evolve } from '../model/members/evolve.ts';
import type { Members } from '../model/members/evolve.ts';
import { ownVersions } from '../model/members/versions.ts';
import { codec } from '../wire/codec.ts';

/** Builds an engine state in which all `nodes` know each other. `at` is the current time on the nodes' clocks. */
export function settledState(
  nodes: readonly EngineOptions[],
  at: number,
): NonNullable<EngineOptions['resume']> {
  const members: Members = new Map();
  const cause = { kind: 'command', command: 'create' } as const;
  for (const { name, advertise: address, tags: own } of nodes) {
    const { bytes: meta, tags } = codec.readMeta(codec.encodeTags(own));
    const description = { incarnation: 1, address, meta, tags, versions: ownVersions };
    evolve(members, { kind: 'node-joined', name, at, cause, ...description });
    evolve(members, {
      kind: 'member-joined',
      name,
      at,
      cause,
      memberState: 'alive',
      statusTime: 1,
    });
  }
  return {
    members: [...members.values()],
    memberTime: 2,
    eventTime: 1,
    queryTime: 1,
    isCurrent: true,
  };
}
