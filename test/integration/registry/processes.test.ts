/** The registry between real processes: what happens to services when processes die, hang and come late. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import type { CheckStatus } from '../../../src/model/services/service.ts';
import { Resources } from '../../support/processes/resources.ts';
import { startRegistryCluster, startRegistryHost } from '../../support/nodes/service-host.ts';
import type { HeardChange, RegistryHost } from '../../support/nodes/service-host.ts';
import { waitFor } from '../../support/results/wait-for.ts';

describe('services of real processes', () => {
  it('are no longer resolved when their process is killed, and return when it restarts', async () => {
    await using resources = new Resources();
    const hosts = await cluster(resources, 5);
    const [owner, ...others] = parts(hosts);
    await owner.register({ service: 'web', port: 80 });
    await owner.register({ service: 'web', id: 'web-2', port: 81 });
    await expectResolved(others, 'web', ['web', 'web-2']);
    for (const other of others) await other.watch('web');
    const killedAt = Date.now();
    await owner.kill();
    await expectResolved(others, 'web', []);
    const times = await Promise.all(
      others.map(async (other) => removedAt(await other.watched('web'), owner.name) - killedAt),
    );
    report('kill -9 of an owner, out of resolve at the others', times);
    for (const other of others) {
      const { removed, changes } = summary(await other.watched('web'));
      // One change-set for both services: they went because their member did.
      expect({ removed, changes }).toEqual({ removed: ['web', 'web-2'], changes: 1 });
    }
    const returnedAt = Date.now();
    const again = resources.add(await startRegistryHost(owner.name, { bind: owner.address }));
    await again.join(parts(others)[0]);
    await again.register({ service: 'web', id: 'web-3', port: 82 });
    await expectResolved(others, 'web', ['web-3']);
    report('started again, its service known to the others', [Date.now() - returnedAt]);
  });

  it('are gone at once when their node leaves', async () => {
    await using resources = new Resources();
    const [owner, ...others] = parts(await cluster(resources, 3));
    await owner.register({ service: 'web', port: 80 });
    await expectResolved(others, 'web', ['web']);
    for (const other of others) await other.watch('web');
    const leftAt = Date.now();
    await owner.leave();
    await expectResolved(others, 'web', []);
    const times = await Promise.all(
      others.map(async (other) => removedAt(await other.watched('web'), owner.name) - leftAt),
    );
    report('leave, out of resolve at the others', times);
  });

  it('turn critical when the main thread hangs, while the member stays alive, and recover', async () => {
    await using resources = new Resources();
    const [owner, ...others] = parts(await cluster(resources, 3));
    await owner.register({
      service: 'web',
      port: 80,
      checks: [
        {
          eventLoop: { warningMs: 300, criticalMs: 700 },
          intervalMs: 200,
          rise: 2,
          fall: 2,
          initialStatus: 'passing',
        },
      ],
    });
    await expectResolved(others, 'web', ['web']);
    for (const other of others) await other.watch('web', { healthy: false });
    const hungAt = Date.now();
    const running = owner.block(6_000);
    await expectResolved(others, 'web', []);
    for (const other of others) {
      expect((await other.statuses())[owner.name]).toBe('alive');
      const [instance] = await other.resolve('web', { healthy: false });
      expect(instance).toMatchObject({ status: 'critical', nodeStatus: 'alive' });
      // The answer comes from the thread that is not blocked.
      const [output] = await other.outputs({ node: owner.name, id: 'web' });
      expect(output).toMatchObject({ kind: 'event-loop', status: 'critical' });
    }
    await running;
    const runsAt = Date.now();
    await expectResolved(others, 'web', ['web']);
    const critical: number[] = [];
    const passing: number[] = [];
    for (const other of others) {
      const changes = await other.watched('web');
      const criticalAt = statusAt(changes, 'critical', hungAt);
      critical.push(criticalAt - hungAt);
      // It may be heard before we hear that the block is over.
      passing.push(statusAt(changes, 'passing', criticalAt) - runsAt);
      expect(changes.every(({ instances }) => instances.every(isAlive))).toBe(true);
    }
    report('hung main thread, critical at the others', critical);
    report('main thread runs again, passing at the others', passing);
  });

  it('report no check that flaps below its thresholds, and each change beyond them once', async () => {
    await using resources = new Resources();
    const [owner, ...others] = parts(await cluster(resources, 3));
    // Reported to, so that the results come in just this order, however busy the machine is.
    const check = { name: 'self', ttlMs: 600_000, rise: 2, fall: 3 };
    await owner.register({ service: 'flappy', port: 80, checks: [check] });
    for (const other of others) await other.watch('flappy', { healthy: false });
    const say = (...results: readonly CheckStatus[]) => owner.report('flappy', 'self', results);
    const haveHeard = (...told: readonly CheckStatus[]) =>
      waitFor(
        async () => {
          for (const other of others) {
            expect(statuses(await other.watched('flappy'))).toEqual(told);
          }
          return true;
        },
        { describe: `the others have heard of ${told.join(', ')}, and no more` },
      );
    // Two bad results between good ones change nothing, three do; then one good one does not, two do.
    await say(...repeat<CheckStatus>(['passing', 'critical', 'critical'], 10), 'passing');
    await haveHeard('passing');
    await say('critical', 'critical', 'critical');
    await haveHeard('passing', 'critical');
    await say(...repeat<CheckStatus>(['passing', 'critical'], 10), 'passing', 'passing');
    await haveHeard('passing', 'critical', 'passing');
    // The registration and three verdicts: of the 56 results nothing else became a change.
    for (const host of [owner, ...others]) {
      expect(await host.resolve('flappy')).toMatchObject([{ version: 4 }]);
    }
  });

  it('stay listed without a gap when the worker thread dies', async () => {
    await using resources = new Resources();
    const [owner, ...others] = parts(await cluster(resources, 3));
    const check = { eventLoop: true, intervalMs: 200, initialStatus: 'passing' } as const;
    await owner.register({ service: 'web', port: 80, checks: [check] });
    await owner.register({ service: 'web', id: 'web-2', port: 81 });
    await expectResolved([owner, ...others], 'web', ['web', 'web-2']);
    for (const host of [owner, ...others]) await host.watch('web', { healthy: false });
    await owner.killWorkers('exit');
    await waitFor(async () => (await owner.restarts()) > 0, {
      describe: 'the thread of the owner is another one',
    });
    // What is registered now reaches the others by the next life of the thread.
    await owner.register({ service: 'after', port: 82 });
    await expectResolved(others, 'after', ['after']);
    for (const host of [owner, ...others]) {
      const changes = (await host.watched('web')).slice(1);
      const lost = changes.filter(({ removed }) => removed.length > 0);
      expect({ host: host.name, lost }).toEqual({ host: host.name, lost: [] });
      expect(changes.flatMap(({ changed }) => changed).filter(isCritical)).toEqual([]);
    }
    await owner.deregister('web');
    await expectResolved(others, 'web', ['web-2']);
  });

  it('are all known to a node that joins late', async () => {
    await using resources = new Resources();
    const hosts = await cluster(resources, 5);
    const indices = Array.from({ length: 40 }, (_, index) => index);
    await Promise.all(
      hosts.flatMap((host) =>
        indices.map((index) => {
          const meta = { index: String(index), note: 'x'.repeat(100) };
          return host.register({ service: `s-${index}`, port: 1_000 + index, meta });
        }),
      ),
    );
    await expectConverged(hosts);
    const late = resources.add(await startRegistryHost('late'));
    const joinedAt = Date.now();
    await late.join(parts(hosts)[0]);
    const everything = await hosts[0]?.catalogue();
    await waitFor(
      async () => {
        expect(await late.catalogue()).toEqual(everything);
        return true;
      },
      { describe: 'the late node knows 200 services', everyMs: 20 },
    );
    report('late joiner knows 200 services', [Date.now() - joinedAt]);
  });
});

async function cluster(resources: Resources, count: number): Promise<readonly RegistryHost[]> {
  const hosts = await startRegistryCluster(count);
  for (const host of hosts) resources.add(host);
  return hosts;
}

/** The first one apart: there is one. */
function parts<T>(all: readonly T[]): readonly [T, ...T[]] {
  const [first, ...rest] = all;
  if (first === undefined) throw new Error('there is none');
  return [first, ...rest];
}

async function expectResolved(
  hosts: readonly RegistryHost[],
  service: string,
  ids: readonly string[],
): Promise<void> {
  await waitFor(
    async () => {
      for (const host of hosts) {
        const found = (await host.resolve(service)).map(({ id }) => id).sort();
        expect({ host: host.name, found }).toEqual({ host: host.name, found: ids });
      }
      return true;
    },
    { describe: `${service} resolves to ${ids.join(', ') || 'nothing'}`, deadlineMs: 60_000 },
  );
}

async function expectConverged(hosts: readonly RegistryHost[]): Promise<void> {
  await waitFor(
    async () => {
      const own = (await Promise.all(hosts.map((host) => host.own()))).flat().sort();
      for (const host of hosts) expect(await host.catalogue()).toEqual(own);
      return true;
    },
    { describe: 'all know what each offers', deadlineMs: 30_000 },
  );
}

function removedAt(changes: readonly HeardChange[], owner: string): number {
  const change = changes.find(({ removed }) => removed.some(({ node }) => node === owner));
  return change?.at ?? Number.NaN;
}

/** When an instance had that status first, from `since` on. */
function statusAt(changes: readonly HeardChange[], status: CheckStatus, since: number): number {
  const change = changes.find(
    ({ at, instances }) => at >= since && instances.some((instance) => instance.status === status),
  );
  return change?.at ?? Number.NaN;
}

function summary(changes: readonly HeardChange[]): { removed: readonly string[]; changes: number } {
  const after = changes.filter(({ removed }) => removed.length > 0);
  const removed = after.flatMap((change) => change.removed.map(({ id }) => id));
  return { removed: removed.sort(), changes: after.length };
}

/** The statuses that change-sets showed, one for each set that had an instance; at first it was critical. */
function statuses(changes: readonly HeardChange[]): readonly CheckStatus[] {
  const seen = changes.flatMap(({ instances }) => instances.map(({ status }) => status));
  // Whether the begin was heard, before the first run had ended, is a matter of milliseconds.
  return seen[0] === 'critical' ? seen.slice(1) : seen;
}

function isAlive({ nodeStatus }: { readonly nodeStatus: string }): boolean {
  return nodeStatus === 'alive';
}

function isCritical({ status }: { readonly status: CheckStatus }): boolean {
  return status === 'critical';
}

function repeat<T>(items: readonly T[], times: number): readonly T[] {
  return Array.from({ length: times }, () => items).flat();
}

function report(what: string, times: readonly number[]): void {
  console.log(`${what}: ${times.map((ms) => `${ms} ms`).join(', ')}`);
  expect(times.every((ms) => Number.isFinite(ms))).toBe(true);
}
