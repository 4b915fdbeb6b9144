/** A steady stream of user events travels in batches, and everything else is still sent at once. */

import { expect, it } from 'vitest';
import { createSimulation } from '../../../src/testing/index.ts';
import { emit } from '../../support/simulation/quiet-cluster.ts';

interface Load {
  readonly nodes: number;
  readonly perSecond: number;
  readonly senders: number;
}

/** Emits events for four seconds. The first second is not measured, because a burst is sent at once. */
function load({ nodes, perSecond, senders }: Load) {
  const sim = createSimulation({ seed: 1, checks: 'sampled', trace: 'off' });
  sim.startSettled(nodes);
  const heardAt = new Map<string, number[]>();
  for (const node of sim.liveNodes) {
    node.onOutput((told) => {
      if (told.kind === 'user-event') heardAt.get(told.event.name)?.push(sim.now);
    });
  }
  const emitFor = (seconds: number) =>
    Array.from({ length: seconds * perSecond }, () => {
      const event = { sentAt: sim.now, heard: [] as number[] };
      const name = `event ${heardAt.size}`;
      heardAt.set(name, event.heard);
      emit(sim, heardAt.size % senders, name);
      sim.run(1_000 / perSecond);
      return event;
    });
  emitFor(1);
  const before = sim.traffic.packets;
  const events = emitFor(3);
  return { sim, events, packetsPerSecond: (sim.traffic.packets - before) / nodes / 3 };
}

it.each([
  { nodes: 10, perSecond: 100, senders: 1, packetsMax: 36, medianMsMax: 105 },
  { nodes: 30, perSecond: 20, senders: 1, packetsMax: 24, medianMsMax: 105 },
  { nodes: 30, perSecond: 20, senders: 30, packetsMax: 55, medianMsMax: 150 },
])(
  '$nodes nodes send at most $packetsMax packets a second each for $perSecond events a second from $senders of them',
  ({ packetsMax, medianMsMax, ...setting }) => {
    const { sim, events, packetsPerSecond } = load(setting);
    sim.run(1_000);
    expect(packetsPerSecond).toBeLessThanOrEqual(packetsMax);
    expect(events.filter(({ heard }) => heard.length !== setting.nodes)).toEqual([]);
    const delays = events.map(({ sentAt, heard }) => Math.max(...heard) - sentAt);
    expect(delays.toSorted((a, b) => a - b)[delays.length >> 1]).toBeLessThanOrEqual(medianMsMax);
  },
);

it('a change of tags does not wait for the next batch', () => {
  const { sim } = load({ nodes: 10, perSecond: 100, senders: 1 });
  sim.setTags('n1', { role: 'new' });
  const hasSpread = (): boolean =>
    sim.liveNodes.every(({ members }) => members.get('n1')?.tags.get('role') === 'new');
  expect(sim.runUntil(hasSpread, { everyMs: 1 })).toBeLessThanOrEqual(3);
});

it('a lone event is sent at once again soon after the stream has ended', () => {
  const { sim } = load({ nodes: 10, perSecond: 100, senders: 1 });
  sim.run(300);
  let heard = 0;
  for (const node of sim.liveNodes) node.onOutput(() => (heard += 1));
  emit(sim, 0, 'lone');
  expect(sim.runUntil(() => heard === 10, { everyMs: 1 })).toBeLessThanOrEqual(3);
});
