/** Scenarios with pauses, network cuts and wrong clocks, each run with a few seeds. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import type { Operation } from '../../../src/testing/index.ts';
import {
  boot,
  converged,
  minuteMs,
  never,
  sees,
  scenarioOf,
  tell,
} from '../../support/simulation/scenarios.ts';

describe('a pause', () => {
  const pause = (forMs: number): Operation[] => [
    ...boot(8),
    { kind: 'mark' },
    { kind: 'pause', node: 'n5', forMs },
    { kind: 'run', forMs },
    converged(30_000),
    { kind: 'run', forMs: 30_000 },
  ];

  it('shorter than the suspicion is refuted, and nobody ever fails', () => {
    expect(scenarioOf('short pause', [...pause(3_000), never('member-failed')])).toSurvive();
  });

  it('makes the paused node itself suspect nobody', () => {
    const reports = tell(scenarioOf('long pause', pause(20_000)));
    for (const { simulation } of reports) {
      expect(simulation.node('n5').eventCount('member-failed')).toBe(0);
    }
  });

  it('that recurs six times makes no member fail', () => {
    const again: Operation[] = Array.from({ length: 6 }, () => [
      { kind: 'pause', node: 'n5', forMs: 2_500 } as const,
      { kind: 'run', forMs: 5_000 } as const,
    ]).flat();
    expect(
      scenarioOf('hiccups', [
        ...boot(8),
        { kind: 'mark' },
        ...again,
        converged(30_000),
        never('member-failed'),
      ]),
    ).toSurvive();
  });

  it('of half the cluster at once ends with the same members as before', () => {
    expect(
      scenarioOf('a stalled hypervisor', [
        ...boot(8),
        ...['n1', 'n2', 'n3', 'n4'].map(
          (node) => ({ kind: 'pause', node, forMs: 15_000 }) as const,
        ),
        { kind: 'run', forMs: 15_000 },
        converged(3 * minuteMs),
      ]),
    ).toSurvive();
  });
});

describe('a cut', () => {
  it('of packets only is bridged by streams: nobody fails', () => {
    expect(
      scenarioOf('no UDP between two', [
        ...boot(6),
        { kind: 'mark' },
        { kind: 'cut', from: ['n1'], to: ['n2'], protocol: 'udp' },
        { kind: 'run', forMs: 2 * minuteMs },
        never('member-failed'),
        converged(10_000),
      ]),
    ).toSurvive();
  });

  it('of seconds makes nobody fail, not even after it has healed', () => {
    const nodes = 60;
    const few = Array.from({ length: 10 }, (_, index) => `n${index + 1}`);
    const others = Array.from({ length: nodes - few.length }, (_, index) => `n${index + 11}`);
    expect(
      scenarioOf('a short partition', [
        ...boot(nodes),
        { kind: 'run', forMs: 30_000 },
        { kind: 'mark' },
        { kind: 'cut', from: few, to: others },
        { kind: 'run', forMs: 4_000 },
        { kind: 'heal' },
        converged(15_000),
        { kind: 'run', forMs: minuteMs },
        never('member-failed'),
      ]),
    ).toSurvive();
  });

  it('in one direction between two nodes is bridged by the others: nobody fails', () => {
    expect(
      scenarioOf('one way', [
        ...boot(6),
        { kind: 'mark' },
        { kind: 'cut', from: ['n1'], to: ['n2'], isOneWay: true },
        { kind: 'run', forMs: 5 * minuteMs },
        never('member-failed'),
        converged(10_000),
      ]),
    ).toSurvive();
  });

  it('of all that a node sends makes it fail, and healing brings it back', () => {
    expect(
      scenarioOf('mute', [
        ...boot(6),
        { kind: 'isolate', nodes: ['n4'], isOneWay: true },
        {
          kind: 'expect',
          that: {
            kind: 'status',
            name: 'n4',
            status: 'failed',
            at: ['n1', 'n2', 'n3', 'n5', 'n6'],
          },
          withinMs: 2 * minuteMs,
        },
        { kind: 'run', forMs: minuteMs },
        { kind: 'heal' },
        converged(5 * minuteMs),
      ]),
    ).toSurvive();
  });

  it('of all that a node receives makes it accuse everybody, and the cluster recovers after healing', () => {
    expect(
      scenarioOf('deaf', [
        ...boot(6),
        { kind: 'cut', from: ['n1', 'n2', 'n3', 'n5', 'n6'], to: ['n4'], isOneWay: true },
        { kind: 'run', forMs: 5 * minuteMs },
        { kind: 'heal' },
        converged(5 * minuteMs),
      ]),
    ).toSurvive();
  });

  it('through the middle, for an hour, heals by itself', () => {
    expect(
      scenarioOf('split brain', [
        ...boot(10),
        { kind: 'cut', from: ['n1', 'n2', 'n3', 'n4', 'n5'], to: ['n6', 'n7', 'n8', 'n9', 'n10'] },
        { kind: 'run', forMs: 60 * minuteMs },
        { kind: 'expect', that: { kind: 'alive', count: 5 } },
        { kind: 'heal' },
        converged(10 * minuteMs),
      ]),
    ).toSurvive();
  });

  it('with changes on both sides loses none of them when it heals', () => {
    expect(
      scenarioOf('split brain with news', [
        ...boot(8),
        { kind: 'cut', from: ['n1', 'n2', 'n3', 'n4'], to: ['n5', 'n6', 'n7', 'n8'] },
        { kind: 'run', forMs: 5 * minuteMs },
        { kind: 'set-tags', node: 'n2', tags: { side: 'left' } },
        { kind: 'set-tags', node: 'n6', tags: { side: 'right' } },
        { kind: 'crash', nodes: ['n7'] },
        { kind: 'leave', node: 'n3' },
        { kind: 'run', forMs: 5 * minuteMs },
        { kind: 'heal' },
        converged(10 * minuteMs),
      ]),
    ).toSurvive();
  });
});

describe('clocks', () => {
  it('that are hours apart do not matter', () => {
    const hourMs = 60 * minuteMs;
    expect(
      scenarioOf('skew', [
        { kind: 'start', id: 'a' },
        { kind: 'start', id: 'b', via: ['a'], clockOffsetMs: -9 * hourMs },
        { kind: 'start', id: 'c', via: ['a'], clockOffsetMs: 9 * hourMs },
        converged(5_000),
        { kind: 'crash', nodes: ['b'] },
        sees('b', 'failed', 30_000),
        { kind: 'restart', node: 'b', via: ['c'] },
        converged(20_000),
      ]),
    ).toSurvive();
  });

  it('that jump or run wrong make nobody fail', () => {
    expect(
      scenarioOf('bad clocks', [
        ...boot(6),
        { kind: 'mark' },
        { kind: 'clock-rate', node: 'n2', rate: 1.1 },
        { kind: 'clock-rate', node: 'n3', rate: 0.9 },
        { kind: 'clock', node: 'n4', jumpMs: 30_000 },
        { kind: 'clock', node: 'n5', jumpMs: -2_000 },
        { kind: 'run', forMs: 5 * minuteMs },
        converged(10_000),
        never('member-failed'),
      ]),
    ).toSurvive();
  });
});

it('shows why a driver must read its sockets before it acts on a timeout', () => {
  const hiccups: Operation[] = [
    ...boot(8),
    { kind: 'mark' },
    // Each pause begins later in the probe interval, so that some begin while an ack is on its way.
    ...Array.from({ length: 11 }, (_, index) => [
      { kind: 'pause', node: 'n5', forMs: 1_500 } as const,
      { kind: 'run', forMs: 4_000 + 100 * index } as const,
    ]).flat(),
  ];
  const suspected = (driver: 'draining' | 'naive'): number =>
    tell(scenarioOf('hiccups', hiccups), {
      driver,
      network: { delay: { kind: 'uniform', minMs: 50, maxMs: 100 } },
    })
      .map(({ simulation }) => simulation.node('n5').eventCount('member-suspect'))
      .reduce((sum, count) => sum + count, 0);
  expect(suspected('draining')).toBe(0);
  expect(suspected('naive')).toBeGreaterThan(0);
});
