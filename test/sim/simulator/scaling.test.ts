/** A simulated cluster grows and shrinks: servers are added, stop gracefully, and start again. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { schedules } from '../../../src/testing/fast-check.ts';
import { Schedule, startCluster } from '../../../src/testing/index.ts';
import { seedOr } from '../../support/runner/seed.ts';

const seed = seedOr(7);

describe('a simulated cluster', () => {
  it('takes a new server, under the next free name or a given one', async () => {
    const cluster = await startCluster({ nodes: 2 }, (_, { others }) => others);
    expect([cluster.add(), cluster.add('db')]).toEqual(['n3', 'db']);
    expect(() => cluster.add('n1')).toThrow('a name that no server has');
    await cluster.settle();
    expect([...cluster.node('n1').members.keys()].toSorted()).toEqual(['db', 'n1', 'n2', 'n3']);
    expect(cluster.apps.get('db')).toEqual(['n1', 'n2', 'n3']);
  });

  it('stops a server so that it leaves and its timers end, and starts it again', async () => {
    let ticks = 0;
    const cluster = await startCluster({ nodes: 3 }, (node, { restarts }) => {
      if (node.name === 'n2') setInterval(() => (ticks += 1), 100);
      return restarts;
    });
    await cluster.stop('n2');
    expect(cluster.isRunning('n2')).toBe(false);
    expect(cluster.node('n1').members.get('n2')?.status).toBe('left');
    ticks = 0;
    await cluster.run(1_000);
    expect(ticks).toBe(0);
    await expect(cluster.stop('n2')).rejects.toThrow('n2 does not run');
    cluster.restart('n2');
    await cluster.settle();
    expect(cluster.apps.get('n2')).toBe(1);
    expect(cluster.node('n1').members.get('n2')?.status).toBe('alive');
  });

  it('restarts a server whose own code has stopped its node', async () => {
    const cluster = await startCluster({ nodes: 3 }, (_, { restarts }) => restarts);
    expect(() => cluster.restart('n2')).toThrow('n2 runs');
    await cluster.call('n2', (_, node) => node.stop());
    expect(cluster.can({ kind: 'restart', node: 'n2' })).toBe(true);
    cluster.restart('n2');
    await cluster.settle();
    expect(cluster.apps.get('n2')).toBe(1);
  });
});

describe('a schedule with stops and new servers', () => {
  const drawn = schedules({ kinds: ['add', 'stop', 'crash', 'cut', 'pause'], waitSecondsMax: 20 });

  it('puts a server that is added during a cut among the others', async () => {
    const schedule = Schedule.parse(
      '3 servers; n1 is cut off from the others; n4 is added; 60 s pass',
    );
    const cluster = await startCluster(schedule, () => null);
    await cluster.play(schedule);
    expect(cluster.node('n2').members.get('n4')?.status).toBe('alive');
    expect(cluster.node('n1').members.has('n4')).toBe(false);
  });

  it('lets a restart wait for the stop before it', async () => {
    const schedule = Schedule.parse('3 servers; n1 stops; n1 starts again');
    const cluster = await startCluster(schedule, (_, { restarts }) => restarts);
    await cluster.play(schedule);
    await cluster.settle();
    expect(cluster.apps.get('n1')).toBe(1);
  });

  it('is the same after it was printed and read', async () => {
    const property = fc.property(drawn, (schedule) => {
      expect(Schedule.parse(schedule.toString())).toEqual(schedule);
    });
    await fc.assert(property, { seed, numRuns: 200 });
  });

  it('ends in one cluster of the servers that it has left running', async () => {
    const property = fc.property(drawn, async (schedule) => {
      const cluster = await startCluster(schedule, () => null);
      await cluster.play(schedule);
      await cluster.settle();
      const running = new Set(schedule.nodes);
      for (const step of schedule.steps) {
        if (step.kind === 'crash' || step.kind === 'stop') running.delete(step.node);
        if (step.kind === 'restart' || step.kind === 'add') running.add(step.node);
      }
      expect(new Set(cluster.apps.keys())).toEqual(running);
    });
    const apart = Schedule.parse(`3 servers; n1 is cut off from the others; 60 s pass; n4 is added;
      20 s pass; n2 stops; n3 stops; 20 s pass`);
    await fc.assert(property, { seed, numRuns: 6, examples: [[apart]] });
  });
});
