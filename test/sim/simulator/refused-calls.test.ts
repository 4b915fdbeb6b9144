/** The simulator refuses a call that would test something else than its author means. */

import { describe, expect, it } from 'vitest';

import { clusters, faults, schedules } from '../../../src/testing/fast-check.ts';
import {
  createSimulation,
  replay,
  runScenario,
  Schedule,
  startCluster,
} from '../../../src/testing/index.ts';
import type { Simulation, TestCluster } from '../../../src/testing/index.ts';

const unknown = { colour: 'red' } as never;
const refusal = { code: 'ERR_OPTION', message: expect.stringContaining('colour') as string };

describe('an unknown option is refused', () => {
  it.each<[string, () => unknown]>([
    ['startCluster', () => startCluster({ nodes: 1, colour: 'red' } as never, () => null)],
    ['the network of startCluster', () => startCluster({ nodes: 1, network: unknown }, () => null)],
    ['createSimulation', () => createSimulation(unknown)],
    ['the network of createSimulation', () => createSimulation({ network: unknown })],
    ['replay', () => replay(new Uint8Array(), unknown)],
    ['schedules', () => schedules(unknown)],
    ['clusters', () => clusters(unknown)],
    ['faults', () => faults(['n1'], unknown)],
  ])('by %s', async (_, call) => {
    await expect(async () => call()).rejects.toMatchObject(refusal);
  });

  it.each<[string, (cluster: TestCluster<null>) => unknown]>([
    ['crash', (cluster) => cluster.crash('n1', unknown)],
    ['restart', (cluster) => cluster.restart('n1', unknown)],
    ['add', (cluster) => cluster.add('n3', unknown)],
    ['call', (cluster) => cluster.call('n1', () => expect.unreachable(), unknown)],
    ['until', (cluster) => cluster.until(() => true, unknown)],
    ['settle', (cluster) => cluster.settle(unknown)],
    ['faults.network', (cluster) => cluster.faults.network(unknown)],
    ['faults.link', (cluster) => cluster.faults.link(['n1'], ['n2'], unknown)],
    ['faults.isolate', (cluster) => cluster.faults.isolate(['n1'], unknown)],
  ])('by cluster.%s', async (_, call) => {
    using cluster = await startCluster({ nodes: 2 }, () => null);
    await expect(async () => call(cluster)).rejects.toMatchObject(refusal);
  });

  it.each<[string, (simulation: Simulation) => unknown]>([
    ['start', (simulation) => simulation.start(unknown)],
    ['startMany', (simulation) => simulation.startMany(1, unknown)],
    ['restart', (simulation) => simulation.restart('n1', unknown)],
    ['join', (simulation) => simulation.join('n1', ['n2'], unknown)],
    ['leave', (simulation) => simulation.leave('n1', unknown)],
    ['forceLeave', (simulation) => simulation.forceLeave('n1', 'n2', unknown)],
    ['crash', (simulation) => simulation.crash('n1', unknown)],
    ['runUntil', (simulation) => simulation.runUntil(() => true, unknown)],
    ['runUntilConverged', (simulation) => simulation.runUntilConverged(unknown)],
    [
      'runUntilCataloguesConverged',
      (simulation) => simulation.runUntilCataloguesConverged(unknown),
    ],
    ['assertConverged', (simulation) => simulation.assertConverged(unknown)],
  ])('by simulation.%s', (_, call) => {
    expect(() => call(createSimulation({ nodes: 2 }))).toThrow(expect.objectContaining(refusal));
  });
});

describe('an asynchronous condition is refused', () => {
  const isNever = (() => Promise.resolve(false)) as never as () => boolean;

  it('by until', async () => {
    using cluster = await startCluster({ nodes: 1 }, () => null);
    await expect(cluster.until(isNever)).rejects.toThrow('until does not await its function');
  });

  it('by always', async () => {
    using cluster = await startCluster({ nodes: 1 }, () => null);
    cluster.always(isNever);
    await expect(cluster.run(1)).rejects.toThrow('always does not await its function');
  });

  it('by runUntil', () => {
    expect(() => createSimulation().runUntil(isNever)).toThrow('runUntil does not await');
  });
});

it('a check of always fails the run when it returns false', async () => {
  using cluster = await startCluster({ nodes: 2 }, () => null);
  cluster.always(() => cluster.apps.size === 2);
  await cluster.run(1);
  cluster.crash('n1');
  await expect(cluster.run(1)).rejects.toThrow('returned false: () => cluster.apps.size === 2');
});

it('a run without a trace has neither a hash nor lines', async () => {
  using cluster = await startCluster({ nodes: 1 }, () => null);
  const report = runScenario({ title: 'nothing', operations: [] }, { trace: 'off' });
  const refused = "Start it with the option trace: 'hash'";
  expect(() => report.traceHash).toThrow(refused);
  for (const run of [cluster, report.simulation]) {
    expect(() => run.traceHash()).toThrow(refused);
    expect(() => run.traceLines()).toThrow(refused);
  }
});

describe('a step of a schedule', () => {
  it('has the kind stop or add where its text says so', () => {
    expect(Schedule.parse('2 servers; n1 stops; n3 is added').steps).toEqual([
      { kind: 'stop', node: 'n1' },
      { kind: 'add', node: 'n3' },
    ]);
  });

  it.each([
    [{ kind: 'crash', node: 'n1', isGraceful: true }, /no field isGraceful.*stop/],
    [{ kind: 'kill', node: 'n1' }, /one of the kinds .*crash/],
  ])('is refused before any other is played, if it is %j', async (step, message) => {
    using cluster = await startCluster({ nodes: 2 }, () => null);
    const steps = [{ kind: 'crash', node: 'n2' }, step] as never;
    await expect(cluster.play({ steps })).rejects.toThrow(message);
    expect(cluster.isRunning('n2')).toBe(true);
  });
});
