/** How the registry lists the instances of a member that failed long ago. */

import { expect, it } from 'vitest';

import { ZoneSize } from '../../../src/model/services/zone-size.ts';
import { Disputes } from '../../../src/diagnostics/doctor/disputes.ts';
import { examine } from '../../../src/diagnostics/doctor/examine.ts';
import { metricsText } from '../../../src/diagnostics/metrics/index.ts';
import { longGoneMs } from '../../../src/model/members/long-gone.ts';
import { conditionOf } from '../../../src/model/services/service-summary.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { valuesIn } from '../../support/results/metric-lines.ts';

it('the instances of a long-gone member stay listed but count no more, until the member returns', async () => {
  const cluster = await startCluster({ nodes: 3 }, async (node) => {
    const own = await createRegistry(node, { zone: 'a' });
    for (const service of ['web', node.name]) await own.register({ service, port: 80 });
    return own;
  });
  const registry = cluster.apps.get('n1')!;
  const read = async () => {
    const listed = registry.resolve('web', { healthy: false, key: 'any' });
    const metrics = valuesIn((await cluster.call('n1', (_, node) => metricsText(node))).text);
    return {
      listed,
      fallBacks: registry.resolve('web', { minHealthy: 3 }).length,
      lastResort: registry.pick('n3', { minHealthy: 1 })?.node,
      inZone: new ZoneSize().count(registry.resolve('web', { healthy: false, zone: 'a' })),
      level: conditionOf('web', listed, registry.resolve('web').length).level,
      critical: metrics.get('folkmoot_service_instances{service="web",status="critical"}'),
      longGone: metrics.get('folkmoot_service_instances_long_gone{service="web"}'),
      recent: metrics.get('folkmoot_members_recently_failed'),
    };
  };
  await cluster.run(5_000);
  const before = await read();
  cluster.faults.isolate(['n3']);
  await cluster.run(longGoneMs);
  expect(await read()).toMatchObject({
    fallBacks: 3,
    inZone: 3,
    level: 'degraded',
    longGone: 0,
    recent: 1,
  });
  await cluster.run(60_000);
  expect(await read()).toMatchObject({
    listed: [{}, {}, { node: 'n3', isLongGone: true }],
    fallBacks: 2,
    lastResort: 'n3',
    inZone: 2,
    level: 'passing',
    critical: 1,
    longGone: 1,
    recent: 0,
  });
  await cluster.settle();
  expect(await read()).toEqual(before);
});

it('the instances of a long-gone member are the last resort, after the instances that have just failed', async () => {
  const cluster = await startCluster({ nodes: 4 }, async (node) => {
    const own = await createRegistry(node);
    if (node.name !== 'n1') await own.register({ service: 'web', port: 80 });
    return own;
  });
  await cluster.run(5_000);
  cluster.faults.isolate(['n3', 'n4']);
  await cluster.run(longGoneMs + 60_000);
  cluster.crash('n2');
  await cluster.run(120_000);
  for (const key of ['a', 'b', 'c', 'd']) {
    const instances = cluster.apps.get('n1')!.resolve('web', { minHealthy: 2, key });
    expect(instances).toMatchObject([{ node: 'n2' }, { isLongGone: true }]);
  }
});

it('doctor stops reporting the member, and the stranger at its address', async () => {
  const node = (name: string) => ({ label: name === 'stranger' ? 'other' : 'own' });
  const cluster = await startCluster({ nodes: 2, node }, (own) => new Disputes(own));
  const verdicts = async (): Promise<readonly string[]> => {
    const { findings } = await cluster.call('n1', (disputes, own) =>
      examine({ node: own, registry: undefined, disputes, count: 0, isAgent: false }),
    );
    return findings
      .filter(({ check }) => /members|failed/.test(check))
      .map(({ verdict }) => verdict);
  };
  const { ip } = cluster.node('n2').address;
  cluster.crash('n2');
  cluster.add('stranger', { ip });
  await cluster.run(60_000);
  expect(await verdicts()).toEqual(['warn', 'fail']);
  await cluster.run(longGoneMs);
  expect(await verdicts()).toEqual(['ok']);
});
