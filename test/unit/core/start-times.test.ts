/** A restarted node continues its Lamport clocks, and does not deliver old events again. */

import { describe, expect, it } from 'vitest';
import type { EngineOptions } from '../../../src/core/options.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf, alive } from '../../support/engine/messages.ts';
import { heard } from '../../support/engine/query-messages.ts';

/** The clocks of a node that has seen the times 69, 79 and 89. */
const startClocks = { memberTime: 70, eventTime: 80, queryTime: 90 };

const event = (time: number) =>
  ({ kind: 'user-event', name: `at ${time}`, time, payload: null, coalesce: false }) as const;

/** Names of the user events and times of the queries that were told of. */
function told(node: Harness): readonly (string | number)[] {
  return node.outputs.flatMap((output): readonly (string | number)[] => {
    if (output.kind === 'user-event') return [output.event.name];
    return output.kind === 'query' ? [output.query.time] : [];
  });
}

/** Lets a node hear events and queries on both sides of a time, by gossip and by push/pull. */
function hearAround(node: Harness, eventTime: number, queryTime: number): void {
  node.hear('b', alive('b'));
  for (const shift of [-2, -1, 0, 1]) {
    node.hear('b', event(eventTime + shift));
    node.hear('b', heard({ time: queryTime + shift, id: shift + 5 }));
  }
}

describe('a node that starts with the clocks of an earlier run', () => {
  it('reports those clocks at once, and uses them in its messages', () => {
    const node = new Harness({ startClocks });
    expect(node.engine.clocks).toEqual(startClocks);
    expect(node.engine.checkpoint()).toMatchObject(startClocks);
    expect(node.engine.stats()).toMatchObject(startClocks);
    const sent = node.command({ kind: 'user-event', name: 'x', payload: empty, coalesce: false });
    expect(sent.result).toMatchObject({ ok: true, value: { time: 80 } });
  });

  it('never starts a clock at less than one', () => {
    const node = new Harness({ startClocks: { memberTime: 0, eventTime: 0, queryTime: 0 } });
    expect(node.engine.clocks).toEqual({ memberTime: 1, eventTime: 1, queryTime: 1 });
  });

  it('drops older events and queries, and accepts all later ones', () => {
    const node = new Harness({ startClocks });
    hearAround(node, 80, 90);
    expect(told(node)).toEqual(['at 80', 90, 'at 81', 91]);
  });

  it('delivers no old events from the push/pull of a join, but advances its clocks', () => {
    const node = new Harness({ startClocks });
    node.command({ kind: 'join', targets: [addressOf('b')], ignoreOld: false });
    const events = [78, 79, 80, 81].map((time) => ({
      time,
      events: [{ name: `at ${time}`, payload: null }],
    }));
    const userState = codec.encodeSerf({
      kind: 'serf-state',
      time: 100,
      statusTimes: new Map(),
      leftMembers: [],
      eventTime: 82,
      events,
      queryTime: 95,
    });
    const nodes = [{ ...alive('b'), name: 'b', state: 0 }];
    const message = { kind: 'push-pull', join: false, nodes, userState } as const;
    const [exchange] = node.exchanges();
    node.input({ kind: 'exchange-replied', exchange: exchange?.exchange ?? 0, message });
    expect(told(node)).toEqual(['at 80', 'at 81']);
    expect(node.engine.clocks).toMatchObject({ eventTime: 82, queryTime: 95 });
  });

  it('does not forward old events', () => {
    const node = new Harness({ startClocks });
    node.hear('b', alive('b'));
    node.hear('b', event(79));
    node.hear('b', heard({ time: 89 }));
    expect(node.engine.stats()).toMatchObject({ eventQueue: 0, queryQueue: 0 });
  });
});

describe('an engine that takes over from one that died', () => {
  const checkpoint = (changes: Partial<EngineOptions> = {}): Harness => {
    const first = new Harness({ startClocks });
    return new Harness({ resume: first.engine.checkpoint(), ...changes });
  };

  it('delivers no event again that the main thread already has', () => {
    const node = checkpoint();
    hearAround(node, 80, 90);
    expect(told(node)).toEqual(['at 80', 90, 'at 81', 91]);
  });

  it('reuses no Lamport time, but delivers the events that the main thread never got', () => {
    const later = { memberTime: 75, eventTime: 85, queryTime: 95 };
    const node = checkpoint({ startClocks: later });
    expect(node.engine.clocks).toMatchObject({ eventTime: 85, queryTime: 95 });
    expect(node.engine.clocks.memberTime).toBeGreaterThanOrEqual(75);
    hearAround(node, 80, 90);
    expect(told(node)).toEqual(['at 80', 90, 'at 81', 91]);
  });

  it('starts no clock before its checkpoint', () => {
    const node = checkpoint({ startClocks: { memberTime: 1, eventTime: 1, queryTime: 1 } });
    expect(node.engine.clocks).toMatchObject({ eventTime: 80, queryTime: 90 });
  });
});

const empty = new Uint8Array(0);
