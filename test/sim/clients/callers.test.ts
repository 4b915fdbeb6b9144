/** The callers' view in a simulated cluster with real clients: what it shows, and what it costs. */

import { expect, it } from 'vitest';

import { unlistedText } from '../../../src/model/services/avoidance.ts';
import { startPricing } from '../../support/simulation/pricing.ts';

type Cluster = Awaited<ReturnType<typeof startPricing>>['cluster'];

/** It lives as long as the module, because a registry holds its clients weakly. */
const client = { isReported: () => true };

const avoidedIn = (cluster: Cluster) => cluster.call('viewer', (registry) => registry.avoided());

/** The number of queries that the cluster has seen, and of the answers that `viewer` has got. */
async function countsOf(cluster: Cluster) {
  const { queryTime, measures } = await cluster.call('viewer', (_, node) => node.stats());
  return { queries: queryTime, answers: measures.queryResponses };
}

it('names the callers that avoid a passing instance, until it has recovered', async () => {
  const { cluster, bad } = await startPricing({ callers: 3 });
  using _ = cluster;
  await cluster.run(3_000);
  expect(await avoidedIn(cluster)).toEqual([]);
  bad.status = 500;
  const brokenAt = await cluster.call('viewer', () => Date.now());
  await cluster.run(20_000);
  const since = expect.toSatisfy((at: number) => Math.abs(at - brokenAt) < 2_000);
  const callers = [1, 2, 3].map((at) => ({ node: `caller${at}`, reason: 'failing', since }));
  expect(await avoidedIn(cluster)).toEqual([
    { service: 'pricing', node: 'bad', id: 'pricing', callers },
  ]);
  expect(cluster.apps.get('viewer')?.resolve('pricing')).toHaveLength(2);
  bad.status = 200;
  await cluster.run(15_000);
  expect(await avoidedIn(cluster)).toEqual([]);
});

it('asks only while somebody looks, once for all who look, and only those who avoid something answer', async () => {
  const { cluster, bad } = await startPricing({ callers: 2, idle: 3 });
  using _ = cluster;
  bad.status = 500;
  const start = await countsOf(cluster);
  await cluster.run(10_000);
  expect(await countsOf(cluster)).toEqual(start);
  const seen: number[] = [];
  const viewers = await cluster.call('viewer', (registry) => {
    const { avoided$ } = registry.callers;
    return [avoided$.subscribe(({ length }) => seen.push(length)), avoided$.subscribe()];
  });
  await cluster.run(1_000);
  for (let call = 0; call < 21; call += 1) {
    await avoidedIn(cluster);
    await cluster.run(500);
  }
  expect(seen).toEqual([1, 1, 1]);
  await cluster.call('viewer', () => viewers.map((viewer) => viewer.unsubscribe()));
  await cluster.run(20_000);
  expect(await countsOf(cluster)).toEqual({ queries: start.queries + 3, answers: 3 * 2 });
});

it('hides the query from a program, and gets no answer from a closed registry', async () => {
  const { cluster, bad } = await startPricing({ callers: 2 });
  using _ = cluster;
  bad.status = 500;
  const heard: unknown[] = [];
  await cluster.call('caller1', (__, node) => node.query$.subscribe((query) => heard.push(query)));
  await cluster.run(5_000);
  await cluster.call('caller2', (registry) => registry.close());
  expect(await avoidedIn(cluster)).toMatchObject([{ callers: [{ node: 'caller1' }] }]);
  expect(heard).toEqual([]);
});

it('refuses a program after the leave, and lets the views go on without callers', async () => {
  const { cluster } = await startPricing({ callers: 0 });
  using _ = cluster;
  await cluster.call('viewer', (__, node) => node.leave());
  await expect(avoidedIn(cluster)).rejects.toMatchObject({ code: 'ERR_STATE' });
  expect(await cluster.call('viewer', ({ callers }) => callers.readOrNone())).toEqual([]);
});

it.each([
  [400, ['slow']],
  [45, ['slow']],
  [35, []],
])('beside a server of 20 ms, one that turns to %i ms is named for %j', async (ms, reasons) => {
  const { cluster, bad } = await startPricing({ callers: 1, answerMs: 20 });
  using _ = cluster;
  const read = async () => (await avoidedIn(cluster)).map(({ callers }) => callers[0]?.reason);
  await cluster.run(3_000);
  bad.answerMs = ms;
  await cluster.run(10_000);
  expect(await read()).toEqual(reasons);
  bad.answerMs = 20;
  await cluster.run(12_000);
  expect(await read()).toEqual([]);
});

it('names a server that had lost its calls before it turned very slow', async () => {
  const { cluster, bad } = await startPricing({ callers: 1, answerMs: 20 });
  using _ = cluster;
  bad.answerMs = 35;
  await cluster.run(10_000);
  bad.answerMs = 200;
  await cluster.run(20_000);
  expect(await avoidedIn(cluster)).toMatchObject([{ callers: [{ reason: 'slow' }] }]);
});

it('gives the age of the present incident, and not of an earlier one', async () => {
  const { cluster, bad } = await startPricing({ callers: 1 });
  using _ = cluster;
  for (const status of [500, 200]) {
    bad.status = status;
    await cluster.run(status === 500 ? 3_000 : 20_000);
  }
  bad.status = 500;
  const brokenAt = await cluster.call('viewer', () => Date.now());
  await cluster.run(3_000);
  const since = expect.toSatisfy((at: number) => Math.abs(at - brokenAt) < 2_000);
  expect(await avoidedIn(cluster)).toMatchObject([{ callers: [{ since }] }]);
});

it('says nothing of a restarted process, before the callers are asked again', async () => {
  const { cluster, bad } = await startPricing({ callers: 1 });
  using _ = cluster;
  bad.status = 500;
  await cluster.run(3_000);
  const seen: number[] = [];
  await cluster.call('viewer', ({ callers }) =>
    callers.avoided$.subscribe(({ length }) => seen.push(length)),
  );
  await cluster.until(() => seen.length > 0);
  const { queries } = await countsOf(cluster);
  bad.status = 200;
  cluster.crash('bad');
  cluster.restart('bad');
  await cluster.run(2_000);
  expect(await avoidedIn(cluster)).toEqual([]);
  expect([seen, (await countsOf(cluster)).queries]).toEqual([[1, 0], queries]);
});

it('says how many instances a caller avoids beyond those that its answer names', async () => {
  const { cluster } = await startPricing({ callers: 0, idle: 3 });
  using _ = cluster;
  for (const name of ['idle1', 'idle2', 'idle3']) {
    await cluster.call(name, async (registry) => {
      for (let port = 1; port <= 50; port += 1)
        await registry.register('many', { id: `many-${port}`, port });
    });
  }
  await cluster.settle();
  await cluster.call('good', (registry) => {
    for (const instance of registry.listed('many'))
      registry.avoidances.add(instance, 'refusing', new WeakRef(client));
  });
  const avoided = await avoidedIn(cluster);
  expect(avoided.length).toBeGreaterThan(90);
  expect(unlistedText(avoided)).toMatch(new RegExp(`: ${150 - avoided.length} more by good\\.$`));
});
