/** Admin requests to servers with partitions on disks, from a member that owns none. */

import { expect, it } from 'vitest';

import { askOwner } from '../../../src/agent/commands/ask-owner.ts';
import { giveUpCopies, isSeenWaiting } from '../../../src/agent/commands/partitions-give-up.ts';
import { restartPlanMs } from '../../../src/model/services/admin-request.ts';
import type { AdminRequest } from '../../../src/model/services/admin-request.ts';
import type { RpcClient } from '../../../src/ports/rpc/client/rpc-client.ts';
import { registryCommands } from '../../../src/ports/rpc/extensions/registry-commands.ts';
import { createRegistry, partitionStatusOf } from '../../../src/registry/index.ts';
import { peerOf } from '../../../src/registry/partitions/claims/peers.ts';
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import { startCluster } from '../../../src/testing/index.ts';

type Ask = { ask(body: unknown): Promise<unknown> };

const count = 6;

/** The operator works through `agent`. The servers in `closed` do not allow remote administration. */
async function start({ servers = ['a', 'b', 'c'], copies = 3, restartMs = 0, closed = [''] } = {}) {
  const fullDisks = new Set<string>();
  const cluster = await startCluster({ nodes: [...servers, 'agent'], seed: 1 }, async (node) => {
    const { name } = node;
    const allowRemoteAdmin = !closed.includes(name);
    const registry = (await createRegistry(node, { allowRemoteAdmin })) as ServiceRegistry;
    const commands = new Map(registryCommands(node, () => registry, ''));
    const client = {
      stats: async () => new Map([['agent', new Map([['name', name]])]]),
      ask: (command, body) => (commands.get(command) as Ask).ask(body),
    } as Pick<RpcClient, 'ask'> as RpcClient;
    if (name === 'agent') return { registry, client };
    const saveNote = () => {
      if (fullDisks.has(name)) throw new Error('ENOSPC');
    };
    const calls = { acquire() {}, sync() {}, release() {}, saveNote };
    const partitions = registry.partitions('log', { count, copies });
    await partitions.own({ ...calls, stored: [], note: undefined, restartMs });
    await registry.register('log', { port: 80 });
    return { registry, client };
  });
  await cluster.run(10_000);
  const { registry } = cluster.apps.get('agent')!;
  const instanceOfA = () => registry.listed('log').find(({ node }) => node === 'a')!;
  return {
    cluster,
    fullDisks,
    instanceOfA,
    restartMsOfA: () => peerOf(instanceOfA())?.claim.restartMs,
    status: () => partitionStatusOf(registry, 'log')!,
    giveUp: () => cluster.call('agent', ({ client }) => giveUpCopies(client, 'log')),
    async askA(action: AdminRequest['action']) {
      await cluster.call('agent', ({ client }) => askOwner(client, 'a', { action, id: 'log' }));
      await cluster.run(2_000);
    },
    [Symbol.dispose]: () => cluster[Symbol.dispose](),
  };
}

it('ends a plan when no stop follows, but not a later plan of the program', async () => {
  using log = await start();
  await log.askA('restart');
  expect(log.restartMsOfA()).toBe(60_000);
  await log.cluster.run(restartPlanMs);
  expect(log.restartMsOfA()).toBe(0);

  await log.askA('restart');
  await log.cluster.call('a', ({ registry }) => {
    const partitions = registry.controls.partitionsOf(registry.own.get('log')!);
    return partitions?.planRestart({ withinMs: 5_000 });
  });
  await log.cluster.run(restartPlanMs);
  expect(log.restartMsOfA()).toBe(5_000);
});

it('keeps a plan once the drain for the restart has begun', async () => {
  using log = await start();
  await log.askA('restart');
  await log.cluster.run(restartPlanMs - 10_000);
  await log.cluster.call('a', ({ registry }) => registry.drain());
  await log.cluster.run(20_000);
  expect(log.status().servers[0]).toMatchObject({ state: 'restarting' });
  await expect(log.askA('restart')).rejects.toThrow('It is draining');
});

it('hands over at a drain after a plan, and keeps the option restartMs throughout', async () => {
  using log = await start({ servers: ['a', 'b', 'c', 'd'], restartMs: 300_000 });
  await log.askA('restart');
  expect(log.restartMsOfA()).toBe(300_000);
  await log.askA('drain');
  await log.cluster.run(20_000);
  expect(log.status().servers[0]).toMatchObject({ state: 'draining', holds: 0, canStop: true });
  await log.askA('undrain');
  expect(log.restartMsOfA()).toBe(300_000);
});

it('ends no maintenance by a drain or by its end', async () => {
  using log = await start();
  await log.askA('drain');
  await log.askA('enable');
  await log.askA('undrain');
  expect(log.instanceOfA()).toMatchObject({
    mode: 'maintenance',
    maintenanceReason: '(requested through agent)',
  });
  await expect(log.askA('drain')).rejects.toThrow('would end the maintenance');
});

it('gives up the lost disks of servers that run again with empty ones', async () => {
  using log = await start();
  for (const name of ['b', 'c']) {
    log.cluster.crash(name);
    log.cluster.restart(name);
  }
  await log.cluster.run(90_000);
  expect(log.status().counts['no-holder']).toBe(count);
  expect(await log.giveUp()).toHaveLength(count);
  await log.cluster.run(10_000);
  expect(log.status().counts['no-holder']).toBe(0);
});

it('gives up on the first server that allows it, and names all refusals if none does', async () => {
  const servers = ['a', 'b', 'c', 'd'];
  using log = await start({ servers, closed: ['a', 'c'] });
  for (const name of ['c', 'd']) log.cluster.crash(name);
  await log.cluster.run(90_000);
  const waiting = log.status().counts['no-holder'];
  expect(waiting).toBeGreaterThan(0);
  expect(await log.giveUp()).toHaveLength(waiting);
  log.cluster.crash('b');
  await expect(log.giveUp()).rejects.toThrow(/^a does not allow .*\nb does not answer/);
});

it('gives up on a server whose disk is not full', async () => {
  using log = await start({ servers: ['a', 'b', 'c', 'd', 'e'] });
  log.fullDisks.add('a');
  for (const name of ['d', 'e']) log.cluster.crash(name);
  await log.cluster.run(90_000);
  const asked: string[] = [];
  const { remoteAdmin } = log.cluster.apps.get('agent')!.registry;
  remoteAdmin?.audit$.subscribe(({ node }) => asked.push(node));
  expect(await log.giveUp()).not.toEqual([]);
  await log.cluster.run(2_000);
  expect(asked).toEqual(['b']);
});

it('lets no cut-off server give up the disks that the agent sees running', async () => {
  using log = await start();
  log.cluster.faults.partition(['a'], ['b', 'c']);
  await log.cluster.run(90_000);
  expect(await log.giveUp()).toEqual([]);
});

it('names no partition to a server that waits for disks which the agent still sees', async () => {
  using log = await start();
  const agent = log.cluster.apps.get('agent')!.client;
  const seenBefore = await agent.ask('folkmoot-instances', { services: ['log'] });
  log.cluster.faults.partition(['a', 'agent'], ['b', 'c']);
  await log.cluster.run(90_000);
  const lagging = {
    stats: () => agent.stats(),
    ask: async (command, body) =>
      command === 'folkmoot-instances' ? seenBefore : agent.ask(command, body),
  } as RpcClient;
  expect(await log.cluster.call('agent', () => giveUpCopies(lagging, 'log'))).toEqual([]);
  expect(log.status().counts['no-holder']).toBe(count);
});

it('names a partition with a holder only if all the disks that it waits for are away', () => {
  const isNamed = (...awaited: string[]) =>
    isSeenWaiting({ conditions: ['under-replicated'], awaited }, new Set(['a', 'b']));
  expect([isNamed('c'), isNamed('b', 'c'), isNamed()]).toEqual([true, false, false]);
});

it('keeps a give-up that has found nothing to give up out of the history', async () => {
  using log = await start();
  await log.askA('give-up');
  await log.askA('undrain');
  const steps = log.cluster.apps.get('agent')!.registry.history.timeline({ max: 9 }).read();
  expect(steps.map(({ text }) => text).filter((text) => text.includes('request'))).toEqual([
    expect.stringContaining('to end a drain'),
  ]);
});
