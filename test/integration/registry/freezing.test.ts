/** Which services a process keeps when many members fail at once, or after it was paused itself. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { startRegistryCluster } from '../../support/nodes/service-host.ts';
import type { RegistryHost } from '../../support/nodes/service-host.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const pauseMs = 2_000;

async function cluster(resources: Resources, count: number): Promise<readonly RegistryHost[]> {
  const hosts = await startRegistryCluster(count);
  for (const host of hosts) resources.add(host);
  return hosts;
}

describe('the registry of a process', () => {
  it(
    'keeps services as stale when most members fall silent at once, and drops them after the freeze',
    { tags: 'long' },
    async () => {
      await using resources = new Resources();
      const hosts = await cluster(resources, 6);
      const [staying, dying] = [hosts.slice(0, 2), hosts.slice(2)];
      for (const host of hosts) await host.register({ service: 'web', port: 80 });
      await Promise.all(staying.map((host) => expectOffered(host, { fresh: hosts, stale: [] })));
      // A killed process would be proven gone. One that stands still looks like a cut in the network.
      for (const host of dying) host.pause();
      const through = async (host: RegistryHost): Promise<void> => {
        await expectOffered(host, { fresh: staying, stale: dying });
        expect(await host.freeze()).toMatchObject({ isFrozen: true, reason: 'mass-failure' });
        await expectOffered(host, { fresh: staying, stale: [] });
        expect(await host.freeze()).toEqual({ isFrozen: false });
      };
      await Promise.all(staying.map(through));
    },
  );

  it('drops the services of members whose processes are known to have ended, however many they are', async () => {
    await using resources = new Resources();
    const hosts = await cluster(resources, 5);
    const [staying, dying] = [hosts.slice(0, 2), hosts.slice(2)];
    for (const host of hosts) await host.register({ service: 'web', port: 80 });
    await Promise.all(staying.map((host) => expectOffered(host, { fresh: hosts, stale: [] })));
    for (const [index, host] of dying.entries()) {
      await host.kill();
      const fresh = [...staying, ...dying.slice(index + 1)];
      await Promise.all(staying.map((one) => expectOffered(one, { fresh, stale: [] })));
    }
    for (const host of staying)
      expect(await host.freeze()).not.toMatchObject({ reason: 'mass-failure' });
  });

  it(
    'freezes for a while after it was paused, and reports the length of the pause',
    { tags: 'long' },
    async () => {
      await using resources = new Resources();
      const [one, two] = (await cluster(resources, 2)) as [RegistryHost, RegistryHost];
      await two.register({ service: 'web', port: 80 });
      await expectOffered(one, { fresh: [two], stale: [] });
      const stoppedAt = performance.now();
      const goOn = one.pause();
      await waitFor(() => performance.now() - stoppedAt >= pauseMs, { describe: 'it stood still' });
      goOn();
      const freeze = await waitFor(
        async () => {
          const now = await one.freeze();
          return now.isFrozen ? now : undefined;
        },
        { describe: 'it is frozen', everyMs: 20 },
      );
      expect(freeze).toMatchObject({ reason: 'paused', members: [] });
      expect(Number(/did not run for (\d+) ms/.exec(freeze.text)?.[1])).toBeGreaterThan(
        pauseMs / 2,
      );
      await expectOffered(one, { fresh: [two], stale: [] });
      await waitFor(async () => !(await one.freeze()).isFrozen, {
        describe: 'it trusts itself again',
      });
    },
  );
});

/** Waits until `web` is resolved to these, the stale ones last. */
async function expectOffered(
  observer: RegistryHost,
  by: { readonly fresh: readonly RegistryHost[]; readonly stale: readonly RegistryHost[] },
): Promise<void> {
  const wanted = { fresh: namesOf(by.fresh), stale: namesOf(by.stale) };
  await waitFor(
    async () => {
      const resolved = await observer.resolve('web');
      const firstStale = resolved.findIndex(({ isStale }) => isStale);
      const split = firstStale === -1 ? resolved.length : firstStale;
      const nodes = resolved.map(({ node }) => ({ name: node }));
      const found = { fresh: namesOf(nodes.slice(0, split)), stale: namesOf(nodes.slice(split)) };
      expect(found).toEqual(wanted);
      return true;
    },
    { describe: `${observer.name} finds ${JSON.stringify(wanted)}`, deadlineMs: 60_000 },
  );
}

function namesOf(all: readonly { readonly name: string }[]): readonly string[] {
  return all.map(({ name }) => name).sort();
}
