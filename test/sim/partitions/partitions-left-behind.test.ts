/** What a stop reports when several servers go. */
// @module-tag long

import { setTimeout as pause } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { diskCluster } from '../../support/partitions/disk-cluster.ts';
import type { DiskSetting } from '../../support/partitions/disk-cluster.ts';

it('the stop that takes last copies away says so, and the status names the servers that have them', async () => {
  const setting: DiskSetting = {
    nodes: ['a', 'b', 'c', 'd'],
    own: () => ({ startEmpty: 'if-new' }),
  };
  const { cluster, all, holdersOf, status, write, restart, expectKept } =
    await diskCluster(setting);
  write('confirmed');
  const partitions = all.filter((one) => holdersOf(one).every((name) => 'cd'.includes(name)));
  setting.open = (_, signal) => pause(20_000, undefined, { signal });
  const stop = (name: string) =>
    cluster.call(name, (app) => app.registry.stop({ timeoutMs: 4_000 }));
  expect(await stop('d')).toBeUndefined();
  expect(await stop('c')).toMatchObject({ code: 'ERR_TIMEOUT', details: { partitions } });
  setting.open = undefined;
  await cluster.run(30_000);
  for (const one of partitions) {
    expect(status('a').partitions[one]?.reason).toContain('bring back the disk of c or d, or');
  }
  await restart('cd');
  await cluster.run(5_000);
  expectKept('confirmed');
});

it('stops that hand everything over at the same time report nothing', async () => {
  const leaving = ['a', 'b', 'c', 'd', 'e'];
  const own = () => ({ sync: () => pause(200 * Math.random()) });
  const { cluster, warnings } = await diskCluster({
    nodes: [...leaving, 'f', 'g', 'h'],
    copies: 3,
    own,
  });
  await cluster.play({ steps: leaving.map((node) => ({ kind: 'stop', node })) });
  await cluster.until(() => leaving.every((node) => !cluster.isRunning(node)));
  expect(warnings.filter(({ text }) => text.startsWith('stopping'))).toEqual([]);
});
