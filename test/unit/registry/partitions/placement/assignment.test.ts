/**
 * The assignment of partitions keeps its grace periods, although it is told only of the instances that have changed.
 */

import { expect, it } from 'vitest';

import { Assignment } from '../../../../../src/registry/partitions/placement/assignment.ts';
import { peerOf } from '../../../../../src/registry/partitions/claims/peers.ts';
import type { Peer } from '../../../../../src/registry/partitions/claims/peers.ts';
import { claimMeta } from '../../../../support/fakes/claim.ts';
import { instanceAt } from '../../../../support/fakes/fake-registry.ts';
import { instancesOf } from '../../../../support/partitions/partitions-fixture.ts';

it('gives an instance that fails during an outage its whole grace period', () => {
  const assignment = new Assignment({ count: 1, copies: 1, graceMs: 10_000 });
  const all = [1, 2, 3].map((port) => {
    const instance = instanceAt({ port, status: 'critical' });
    const meta = claimMeta(instance, { count: 1, copies: 1, held: [0] });
    return peerOf({ ...instance, meta }) as Peer;
  });
  const peers = new Map(all.map((peer) => [peer.key, peer]));
  const arrivals = all.map((now) => ({ key: now.key, before: undefined, now }));
  expect(assignment.update(peers, arrivals, 0, false)).toBe(Infinity);
  const before = all[0] as Peer;
  peers.delete(before.key);
  const failure = { key: before.key, before, now: undefined };
  expect(assignment.update(peers, [failure], 60_000, false)).toBe(70_000);
});

it.for([
  ['ends when another instance hands over', 'b held draining onDisk, c held onDisk', 'c'],
  ['outlasts the drain of an empty instance', 'b draining onDisk, c held onDisk', 'a c'],
  ['goes on beside an instance without groups', 'b held draining onDisk, c held', 'a c'],
] as const)('the wait for a planned restart %s', ([, others, expected]) => {
  const assignment = new Assignment({ count: 1, copies: 3, graceMs: 10_000 });
  const peers = new Map<string, Peer>();
  for (const text of ['a held onDisk', 'a stored restarting onDisk', others]) {
    const changes = instancesOf(text, 3).map((instance) => {
      const now = peerOf(instance) as Peer;
      const before = peers.get(now.key);
      peers.set(now.key, now);
      return { key: now.key, before, now };
    });
    assignment.update(peers, changes, 0, false);
  }
  expect(Array.from(assignment.assignees.values(), ({ node }) => node).join(' ')).toBe(expected);
});
