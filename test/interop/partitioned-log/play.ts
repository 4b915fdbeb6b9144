/** Plays a scenario of the simulator's property with real processes, and judges the outcome by the same rules. */

import assert from 'node:assert/strict';
import { setTimeout as pass } from 'node:timers/promises';

import type { PartitionStatus } from 'folkmoot/registry';

import type { DiskFault, LogScenario } from '../../support/example-logs/log-faults.ts';
import { createNetwork } from '../../support/machine/namespaces.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { Ledger } from './ledger.ts';
import type { Server } from './server.ts';
import { Site } from './site.ts';
import type { Backend } from './site.ts';

const copies = 3;
const patience = { deadlineMs: 300_000, everyMs: 1_000 };

interface Fixture {
  readonly site: Site;
  readonly ledger: Ledger;
  /** Whether a disk has been lost since all partitions last had all their copies. */
  hasLostDisk: boolean;
}

/** Returns the number of confirmed records. Throws if one is ever on no disk, or if the end is not in order. */
export async function playLogScenario(scenario: LogScenario, backend: Backend): Promise<number> {
  const { nodes, steps } = scenario;
  const joins = steps.filter((step) => step.kind === 'add').length;
  await using network = await createNetwork(nodes.length + joins + 1);
  await using site = new Site(network, backend, nodes.length);
  if (backend === 'etcd') await site.startEtcd();
  for (const name of nodes) await site.add(name);
  using ledger = new Ledger(site.servers);
  const fixture = { site, ledger, hasLostDisk: false };
  try {
    await recover(fixture);
    await ledger.open();
    for (const step of steps) {
      ledger.isOneByOne = false;
      await play(fixture, step);
      ledger.assertOnSomeDisk();
    }
    await recover(fixture);
    await ledger.close();
    await Promise.all(site.servers.map((server) => ledger.assertReadBy(server)));
    await untilComplete(fixture);
    return ledger.size;
  } catch (cause) {
    const outputs = site.servers.map(({ name, output }) => `${name}:\n${output}`);
    throw new Error([String(cause), JSON.stringify(scenario), ...outputs].join('\n'), { cause });
  }
}

async function play(fixture: Fixture, step: LogScenario['steps'][number]): Promise<void> {
  const { site } = fixture;
  if ('server' in step) return playOnDisk(fixture, step);
  if (step.kind === 'restart all') return restartAll(site, step);
  if (step.kind === 'pass') return pass(step.ms);
  if (step.kind === 'cut') return site.cut(step.nodes, step.way);
  if (step.kind === 'heal') return site.heal();
  if (step.kind === 'add') await site.add(step.node);
  if (step.kind === 'restart' || step.kind === 'add') return site.server(step.node).start();
  if (step.kind === 'stop') return site.server(step.node).stop();
  assert.ok(step.kind === 'crash', `real processes cannot play ${step.kind}`);
  return site.server(step.node).crash();
}

async function playOnDisk(
  fixture: Fixture,
  step: Extract<DiskFault, { server: number }>,
): Promise<void> {
  const { servers } = fixture.site;
  const server = servers[step.server % servers.length] as Server;
  if (step.kind === 'fill disk') server.disk.fill();
  else if (step.kind === 'slow disk') server.disk.slowDown();
  else if (step.kind === 'lose disk') {
    // A confirmed record may be on only two disks, so one is lost at a time.
    if (fixture.hasLostDisk) {
      await recover(fixture);
      await untilComplete(fixture);
    }
    fixture.hasLostDisk = true;
    await server.crash();
    server.disk.wipe();
    await server.start();
  } else if (server.isRunning) {
    // A server that is starting, stopping or cut off refuses the plan, or does not answer.
    await Promise.race([server.ask('POST', '/plan-restart').catch(() => {}), pass(2_000)]);
    server.stop();
    await server.start();
  }
  await pass(1_000);
}

async function restartAll(
  { servers }: Site,
  { how, stopOrder, startOrder, gapMs }: Extract<DiskFault, { kind: 'restart all' }>,
): Promise<void> {
  const inOrder = (order: readonly number[]): Set<Server> =>
    new Set([...order.flatMap((at) => servers[at] ?? []), ...servers]);
  for (const server of inOrder(stopOrder)) {
    if (how === 'power cut') await server.crash();
    else server.stop();
    if (how === 'one by one') await server.ended();
  }
  for (const server of servers) await server.ended();
  for (const server of inOrder(startOrder)) {
    await server.start();
    await pass(gapMs);
  }
}

/** Ends all cuts, makes room on the disks, starts all servers, and waits until all partitions are in place. */
async function recover({ site, ledger }: Fixture): Promise<void> {
  const { servers } = site;
  ledger.isOneByOne = true;
  await site.heal();
  for (const { disk } of servers) disk.makeRoom();
  const isInPlace = async (): Promise<true> => {
    // A process that began during a cut may give up on etcd only now.
    await Promise.all(servers.map((server) => server.start()));
    return assertInPlace(servers);
  };
  await waitFor(isInPlace, { ...patience, describe: 'all partitions are in place' });
  ledger.assertOnSomeDisk();
}

async function untilComplete({ site, ledger }: Fixture): Promise<void> {
  const isComplete = (): Promise<true> => {
    ledger.assertInEveryFile();
    return assertInPlace(site.servers);
  };
  await waitFor(isComplete, { ...patience, describe: 'each holder has all records' });
}

/** Each server lists exactly `copies` holders for each partition, and only these have a file of it. */
async function assertInPlace(servers: readonly Server[]): Promise<true> {
  for (const server of servers) {
    const status = await server.ask<PartitionStatus>('GET', '/partitions');
    const holding = status.servers.filter(({ state, holds }) => state === 'serving' && holds > 0);
    assert.equal(
      holding.length,
      servers.length,
      `${server.name} lists ${JSON.stringify(status.servers)}`,
    );
    const disks = servers.map(({ name, disk }) => ({ name, stored: disk.partitions }));
    for (const report of status.partitions) {
      const { partition, holders, conditions } = report;
      const files = disks
        .filter(({ stored }) => stored.includes(partition))
        .map(({ name }) => name);
      const found = `${server.name} lists ${JSON.stringify(report)}, and the files are on ${files.join()}`;
      assert.ok(holders.length === copies && conditions.length === 0, found);
      assert.deepEqual(new Set(files), new Set(holders), found);
    }
  }
  return true;
}
