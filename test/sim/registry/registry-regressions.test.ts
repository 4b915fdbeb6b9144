/**
 * Bugs of other registries, replayed as scenarios and named after their reports. At every step, the simulator also
 * checks that each replica equals a past state of its owner, and never goes back.
 */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Operation } from '../../../src/testing/index.ts';
import { seeds } from '../../support/simulation/to-survive.ts';
import {
  boot,
  converged,
  knows,
  minuteMs,
  register,
  run,
  sameServices,
  sees,
  scenarioOf,
} from '../../support/simulation/scenarios.ts';

const registry = true;

/** `n<from>` to `n<to>`. */
const nodes = (from: number, to: number): string[] =>
  Array.from({ length: to - from + 1 }, (_, index) => `n${from + index}`);

/** Each of the nodes offers one service, `ring`. */
const enter = (ids: readonly string[]): Operation[] => ids.map((id) => register(id, { ring: id }));

describe('scaling down', () => {
  it('from 8 to 1 within a second leaves no ghost (mimir #44)', () => {
    expect(
      scenarioOf('mimir #44', [
        ...boot(8),
        ...enter(nodes(1, 8)),
        sameServices(5_000),
        ...nodes(2, 8).flatMap((node) => [{ kind: 'leave', node } as const, run(120)]),
        ...nodes(2, 8).map((name) => sees(name, 'left', 10_000)),
        ...nodes(2, 8).map((name) => knows(name, [])),
        run(5 * minuteMs),
        ...nodes(2, 8).map((name) => knows(name, [])),
        knows('n1', ['ring']),
        sameServices(0),
      ]),
    ).toSurvive({ registry });
  });

  it('of 8 services of one node to 1 leaves that one everywhere (mimir #44)', () => {
    const ids = nodes(1, 8);
    expect(
      scenarioOf('mimir #44, at one node', [
        ...boot(5),
        register('n2', Object.fromEntries(ids.map((id) => [id, 'up']))),
        knows('n2', ids, 3_000),
        ...ids
          .slice(1)
          .flatMap((id) => [{ kind: 'deregister', node: 'n2', ids: [id] } as const, run(30)]),
        knows('n2', ['n1'], 8_000),
        run(5 * minuteMs),
        knows('n2', ['n1']),
        sameServices(0),
      ]),
    ).toSurvive({ registry });
  });

  it('from 80 to the 12 that there were leaves just these (cortex #4010)', () => {
    const sim = createSimulation({ seed: 4010, nodes: 12, registry, checks: 'sampled' });
    for (const id of nodes(1, 12)) sim.register(id, { ring: id });
    sim.runUntilCataloguesConverged({ withinMs: 10_000 });
    sim.startMany(68, { via: 'n1', everyMs: 20 });
    sim.run(2_000);
    for (const id of nodes(13, 80)) sim.register(id, { ring: id });
    sim.runUntilConverged({ withinMs: minuteMs });
    sim.runUntilCataloguesConverged({ withinMs: 15_000 });
    for (const id of nodes(13, 80)) {
      sim.leave(id);
      sim.run(20);
    }
    sim.runUntilConverged({ withinMs: minuteMs });
    for (let minute = 0; minute < 3; minute += 1) {
      sim.runUntilCataloguesConverged({ withinMs: 0 });
      expect(sim.liveNodes).toHaveLength(12);
      for (const node of sim.liveNodes) {
        const owners = [...(node.catalogue?.heads() ?? [])].map(({ owner }) => owner);
        expect(owners.toSorted()).toEqual(nodes(1, 12).toSorted());
      }
      sim.run(minuteMs);
    }
    sim.checkAll();
  });
});

describe('a state larger than any packet', () => {
  const large = (id: string) =>
    Object.fromEntries(nodes(1, 60).map((service) => [service, `${id} ${'x'.repeat(1_000)}`]));

  it('is there a second after a join (cortex #4327)', () => {
    for (const seed of seeds) {
      const sim = createSimulation({ seed, nodes: 8, registry });
      sim.runUntilConverged();
      for (const id of nodes(1, 8)) sim.register(id, large(id));
      sim.runUntilCataloguesConverged({ withinMs: 15_000 });
      sim.start({ id: 'late', via: ['n1'] });
      const hasAll = (): boolean =>
        nodes(1, 8).every(
          (id) =>
            sim.node('late').catalogue?.head(id)?.version === sim.node(id).catalogue?.self.version,
        );
      const tookMs = sim.runUntil(hasAll, { withinMs: 5_000, everyMs: 10 });
      expect(tookMs).toBeLessThanOrEqual(1_000);
      expect(sim.node('late').catalogue?.stats().bytes).toBeGreaterThan(8 * 60 * 1_000);
      sim.runUntilCataloguesConverged({ withinMs: 5_000 });
      sim.checkAll();
    }
  });

  it('and a change too large for a packet reach everybody (cortex #4327)', () => {
    expect(
      scenarioOf('one large change', [
        ...boot(8),
        register('n4', large('n4')),
        knows('n4', nodes(1, 60), 5_000),
        sameServices(0),
      ]),
    ).toSurvive({ registry });
  });
});

describe('a restart', () => {
  it('with a lower counter is seen at once (moleculer #262)', () => {
    expect(
      scenarioOf('moleculer #262', [
        ...boot(5),
        ...Array.from({ length: 40 }, (_, count) => [
          register('n2', { a: `${count}` }),
          run(250),
        ]).flat(),
        sameServices(5_000),
        { kind: 'crash', nodes: ['n2'] },
        run(500),
        { kind: 'restart', node: 'n2', via: ['n1'] },
        register('n2', { b: 'first' }),
        knows('n2', ['b'], 3_000),
        sameServices(1_000),
      ]),
    ).toSurvive({ registry });
  });

  it('with a clock an hour behind is seen all the same (moleculer #262)', () => {
    expect(
      scenarioOf('moleculer #262, and no clock to help', [
        ...boot(5),
        register('n2', { a: '1', old: '1' }),
        sameServices(3_000),
        { kind: 'crash', nodes: ['n2'] },
        { kind: 'clock', node: 'n2', jumpMs: -3_600_017 },
        run(500),
        { kind: 'restart', node: 'n2', via: ['n1'] },
        register('n2', { b: 'first' }),
        knows('n2', ['b'], 5_000),
        sameServices(1_000),
      ]),
    ).toSurvive({ registry });
  });

  it('after a leave, with a clock an hour behind, is seen before it would be forgotten', () => {
    expect(
      scenarioOf('back before it left', [
        ...boot(5),
        register('n2', { a: '1', old: '1' }),
        sameServices(3_000),
        { kind: 'leave', node: 'n2' },
        { kind: 'expect', that: { kind: 'down', node: 'n2' }, withinMs: 10_000 },
        { kind: 'clock', node: 'n2', jumpMs: -3_600_017 },
        { kind: 'restart', node: 'n2', via: ['n1'] },
        register('n2', { b: 'first' }),
        knows('n2', ['b'], 5_000),
        sameServices(1_000),
      ]),
    ).toSurvive({ registry });
  });

  it('is not undone by a peer that still gossips the previous run (chitchat #132)', () => {
    expect(
      scenarioOf('chitchat #132', [
        ...boot(6),
        register('n2', { old: 'yes', a: '1' }),
        sameServices(3_000),
        { kind: 'isolate', nodes: ['n5', 'n6'] },
        { kind: 'crash', nodes: ['n2'] },
        run(2_000),
        { kind: 'restart', node: 'n2', via: ['n1'] },
        register('n2', { new: 'yes' }),
        knows('n2', ['new'], 3_000, ['n1', 'n2', 'n3', 'n4']),
        run(30_000),
        { kind: 'heal' },
        ...Array.from({ length: 40 }, () => [
          run(250),
          knows('n2', ['new'], 0, ['n1', 'n2', 'n3', 'n4']),
        ]).flat(),
        converged(5 * minuteMs),
        sameServices(10_000),
        knows('n2', ['new']),
      ]),
    ).toSurvive({ registry });
  });

  it('at another address under the same name replaces the instances at the old address', () => {
    const back: Operation[] = [
      { kind: 'restart', node: 'n3', ip: '10.9.9.9', via: ['n1'] },
      register('n3', { new: 'yes' }),
      knows('n3', ['new'], 5_000),
      converged(30_000),
      sameServices(0),
    ];
    const begin = [...boot(6), register('n3', { old: 'yes' }), sameServices(3_000)];
    expect(
      scenarioOf('same name, new address, after a leave', [
        ...begin,
        { kind: 'leave', node: 'n3' },
        sees('n3', 'left', 10_000),
        { kind: 'expect', that: { kind: 'down', node: 'n3' }, withinMs: 10_000 },
        ...back,
      ]),
    ).toSurvive({ registry });
    expect(
      scenarioOf('same name, new address, after a failure', [
        ...begin,
        { kind: 'crash', nodes: ['n3'], host: true },
        sees('n3', 'failed', minuteMs),
        run(5_000),
        ...back,
      ]),
    ).toSurvive({ registry, limits: { deadNodeReclaimMs: 1_000 } });
  });

  it('of the engine alone changes nothing for anybody (its main thread remembers)', () => {
    for (const seed of seeds) {
      const sim = createSimulation({ seed, nodes: 6, registry });
      sim.runUntilConverged();
      for (const id of nodes(1, 6)) sim.register(id, { a: id, b: id });
      sim.runUntilCataloguesConverged();
      sim.deregister('n2', ['b']);
      sim.crash('n2');
      sim.run(300);
      const shown = (): string[] =>
        sim.liveNodes
          .map(({ catalogue }) => catalogue?.since('n2', undefined)?.entries ?? [])
          .map((entries) => entries.map(({ id }) => id).join(' '));
      const before = new Set(shown());
      sim.restart('n2', { memory: 'checkpoint', via: ['n1'] });
      for (let count = 0; count < 50; count += 1) {
        // A node shows either the services from before the crash or the new services, but never none.
        for (const ids of shown()) expect([...before, 'a']).toContain(ids);
        sim.run(100);
      }
      sim.runUntilCataloguesConverged({ withinMs: 5_000 });
      sim.checkAll();
    }
  });
});

describe('an engine that is lost twice in a row', () => {
  it('never reuses a version that the previous engine has published', () => {
    const services = { a: 'x'.repeat(900) };
    const lost: Operation = { kind: 'crash', nodes: ['n3'] };
    expect(
      scenarioOf('lost before its main side heard a word', [
        ...boot(5),
        register('n3', { b: '1' }),
        sameServices(3_000),
        register('n3', services),
        run(3),
        lost,
        { kind: 'restart', node: 'n3', memory: 'checkpoint', via: ['n1'] },
        run(3),
        lost,
        { kind: 'restart', node: 'n3', memory: 'checkpoint', without: ['a'], via: ['n1'] },
        knows('n3', ['b'], 5_000),
        sameServices(5_000),
      ]),
    ).toSurvive({ registry });
  });
});

describe('a forgotten member', () => {
  const limits = { reconnectTimeoutMs: 30_000, reapIntervalMs: 5_000, tombstoneTimeoutMs: 30_000 };

  it('does not come back with a peer that missed it (chitchat #161)', () => {
    const others = ['n1', 'n3', 'n4'];
    expect(
      scenarioOf('chitchat #161', [
        ...boot(5),
        register('n2', { ghost: 'yes' }),
        sameServices(3_000),
        { kind: 'pause', node: 'n5', forMs: 2 * minuteMs },
        { kind: 'crash', nodes: ['n2'] },
        {
          kind: 'expect',
          that: { kind: 'status', name: 'n2', status: 'unknown', at: others },
          withinMs: 90_000,
        },
        knows('n2', [], 0, others),
        run(2 * minuteMs),
        ...Array.from({ length: 60 }, () => run(1_000)),
        converged(5 * minuteMs),
        sameServices(10_000),
        run(2 * minuteMs),
        { kind: 'expect', that: { kind: 'services', owner: 'n2', ids: [] } },
      ]),
    ).toSurvive({ registry, limits });
  });
});

describe('a peer that lags behind', () => {
  it('resurrects nothing, though the deletion itself is forgotten (akka.net #8484)', () => {
    expect(
      scenarioOf('akka.net #8484', [
        ...boot(6),
        register('n2', { a: '1', b: '1', c: '1', d: '1' }),
        sameServices(3_000),
        { kind: 'pause', node: 'n6', forMs: 12_000 },
        ...['b', 'c', 'd'].flatMap((id) => [
          { kind: 'deregister', node: 'n2', ids: [id] } as const,
          run(500),
        ]),
        knows('n2', ['a'], 5_000, ['n1', 'n2', 'n3', 'n4', 'n5']),
        run(12_000),
        ...Array.from({ length: 40 }, () => [
          run(100),
          knows('n2', ['a'], 0, ['n1', 'n2', 'n3', 'n4', 'n5']),
        ]).flat(),
        converged(minuteMs),
        sameServices(5_000),
        knows('n2', ['a']),
      ]),
    ).toSurvive({ registry: { tombstonesMax: 1, tombstoneTimeoutMs: 1_000 } });
  });

  it('learns that an owner has deregistered all its services (akka.net #8484)', () => {
    expect(
      scenarioOf('all gone', [
        ...boot(5),
        register('n2', { a: '1', b: '1' }),
        sameServices(3_000),
        { kind: 'isolate', nodes: ['n5'] },
        { kind: 'deregister', node: 'n2', ids: ['a', 'b'] },
        run(15_000),
        { kind: 'heal' },
        converged(5 * minuteMs),
        sameServices(10_000),
        knows('n2', []),
      ]),
    ).toSurvive({ registry: { tombstonesMax: 1, tombstoneTimeoutMs: 1_000 } });
  });
});

describe('the simultaneous failure of half of the members', () => {
  it('removes no service, and their return changes none (Eureka)', () => {
    const [left, right] = [nodes(1, 10), nodes(11, 20)];
    for (const seed of seeds) {
      const sim = createSimulation({ seed, nodes: 20, registry });
      sim.runUntilConverged();
      for (const id of sim.nodes.keys()) sim.register(id, { a: id, b: id });
      sim.runUntilCataloguesConverged();
      let changes = 0;
      for (const node of sim.nodes.values()) {
        node.onOutput(({ kind }) => (changes += kind === 'catalogue-changed' ? 1 : 0));
      }
      sim.faults.partition(left, right);
      const areFailed = (ids: readonly string[], others: readonly string[]): boolean =>
        ids.every((id) => others.every((other) => sim.node(id).statusOf(other) === 'failed'));
      sim.runUntil(() => areFailed(left, right) && areFailed(right, left), {
        withinMs: 5 * minuteMs,
      });
      sim.run(30_000);
      for (const node of sim.liveNodes) {
        for (const id of sim.nodes.keys()) {
          expect(node.catalogue?.since(id, undefined)?.entries).toHaveLength(2);
        }
      }
      sim.faults.heal();
      sim.runUntilConverged({ withinMs: 10 * minuteMs });
      sim.runUntilCataloguesConverged({ withinMs: 0 });
      expect(changes).toBe(0);
      sim.checkAll();
    }
  });

  it('by a crash ends with their new services listed, once they have restarted', () => {
    const half = nodes(7, 12);
    expect(
      scenarioOf('half of all', [
        ...boot(12),
        ...enter(nodes(1, 12)),
        sameServices(5_000),
        { kind: 'crash', nodes: half, host: true },
        ...half.map((name) => sees(name, 'failed', 2 * minuteMs)),
        ...half.map((name) => knows(name, ['ring'])),
        ...half.map((node) => ({ kind: 'restart', node, via: ['n1', 'n2'] }) as const),
        ...half.map((node) => register(node, { back: node })),
        ...half.map((name) => knows(name, ['back'], 10_000)),
        converged(minuteMs),
        sameServices(0),
      ]),
    ).toSurvive({ registry });
  });
});
