/** Checks that merely time out do not empty a service. */
// @module-tag long

import { createServer } from 'node:http';
import { describe, expect, it } from 'vitest';

import { metricsText } from '../../../src/diagnostics/metrics/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

type State = 'well' | 'late' | 'sick' | 'warns';
const names = ['a', 'b', 'c'];

describe.each(['route', 'function'])('a service that is checked by a %s', (kind) => {
  async function start(states: State[] = ['well', 'well', 'well'], check = {}) {
    const cluster = await startCluster({ nodes: ['caller', ...names] }, async (node) => {
      const registry = await createRegistry(node);
      const health = async () => {
        const state = states[names.indexOf(node.name)];
        if (state === 'late') await new Promise((resolve) => setTimeout(resolve, 25_000));
        return state === 'warns' ? ({ status: 'warning' } as const) : state !== 'sick';
      };
      if (node.name === 'caller') return registry;
      if (kind === 'route')
        await registry.serve('web', createServer().listen(80), { health, check });
      else await registry.register('web', { port: 80, checks: [{ run: health, ...check }] });
      return registry;
    });
    const caller = cluster.apps.get('caller')!;
    /** The instances that the caller can use, a minute after the states have changed. */
    const after = async (...next: State[]): Promise<string> => {
      Object.assign(states, next);
      await cluster.run(60_000);
      return caller
        .resolve('web')
        .map(({ node, status }) => `${node} ${status}`)
        .toSorted()
        .join(', ');
    };
    await cluster.run(2_000);
    return { cluster, caller, after };
  }

  it('keeps all instances while all are late', async () => {
    const { caller, after } = await start();
    const sizes: number[] = [];
    caller.watch('web').subscribe(({ instances }) => sizes.push(instances.length));
    await after('late', 'late', 'late');
    expect(await after()).toBe('a warning, b warning, c warning');
    expect(await after('well', 'well')).toBe('a passing, b passing');
    expect(Math.min(...sizes)).toBeGreaterThan(0);
  });

  it('keeps instances for their time to deregister, and then treats them like any critical instance', async () => {
    const { caller, after } = await start(undefined, { deregisterCriticalAfterMs: 110_000 });
    await after('late', 'late', 'late');
    expect(await after()).toBe('a warning, b warning, c warning');
    expect(await after()).toBe('');
    expect(await after('well', 'well')).toBe('a passing, b passing');
    await after();
    expect(caller.resolve('web', { healthy: false })).toHaveLength(2);
  });

  it('brings back an instance that has just gone out, when the others are late too', async () => {
    const states: State[] = ['well', 'well', 'well'];
    const { cluster, after } = await start(states);
    states[0] = 'late';
    await cluster.run(30_000);
    expect(await after('late', 'late', 'late')).toBe('a warning, b warning, c warning');
  });

  it('leaves out instances that hang while another serves, also when that one is late afterwards', async () => {
    const { after } = await start();
    expect(await after('late')).toBe('b passing, c passing');
    expect(await after('late', 'late')).toBe('c passing');
    expect(await after('late', 'late', 'warns')).toBe('c warning');
    expect(await after('late', 'late', 'late')).toBe('c warning');
    expect(await after('well', 'well', 'well')).toBe('a passing, b passing, c passing');
  });

  it('lists only the recovered instance as soon as one has recovered', async () => {
    const { after } = await start();
    await after('late', 'late', 'late');
    expect(await after('well')).toBe('a passing');
  });

  it('counts kept instances as critical in the metrics, so that alerts fire', async () => {
    const { cluster, after } = await start();
    await after('late', 'late', 'late');
    const { text } = await cluster.call('caller', () => metricsText(cluster.node('caller')));
    expect(text).toContain('folkmoot_service_instances{service="web",status="critical"} 3');
  });

  it('keeps no instance that has said that it is critical, or is in maintenance', async () => {
    const { cluster, after } = await start();
    await after('sick');
    await cluster.call('b', () => cluster.apps.get('b')!.maintenance(true));
    expect(await after('late', 'late', 'late')).toBe('c warning');
    expect(await after('late', 'late', 'sick')).toBe('');
  });

  it('keeps all instances that had a warning before they were late', async () => {
    const { after } = await start();
    await after('warns', 'warns', 'warns');
    expect(await after('late', 'late', 'late')).toBe('a warning, b warning, c warning');
  });

  it('keeps the last survivor', async () => {
    const { cluster, after } = await start();
    for (const name of ['b', 'c']) cluster.crash(name);
    expect(await after('late')).toBe('a warning');
  });

  it('takes out instances that only time out within five minutes, until they recover', async () => {
    const { cluster, after } = await start();
    await after('late', 'late', 'late');
    await cluster.run(180_000);
    expect(await after()).toBe('');
    await after('well', 'well', 'well');
    expect(await after('late', 'late', 'late')).toBe('a warning, b warning, c warning');
  });

  it('admits no instance that has never passed', async () => {
    const { after } = await start(['late', 'late', 'late']);
    expect(await after()).toBe('');
  });
});

it.each(['maintenance', 'draining'] as const)(
  'a hung primary leaves the list beside a standby whose mode is %s',
  async (mode) => {
    let isHung = false;
    const run = () => !isHung || new Promise<boolean>(() => undefined);
    const cluster = await startCluster({ nodes: ['primary', 'standby'] }, async (node) => {
      const registry = await createRegistry(node);
      await registry.register('db', {
        port: 5432,
        ...(node.name === 'primary' ? { checks: [{ run }] } : { mode }),
      });
      return registry;
    });
    const listed = () =>
      cluster.apps
        .get('standby')!
        .resolve('db')
        .map(({ node }) => node);
    await cluster.run(20_000);
    expect(listed()).toEqual(['primary']);
    isHung = true;
    await cluster.run(40_000);
    expect(listed()).toEqual([]);
  },
);
