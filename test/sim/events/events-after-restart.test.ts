/** Which of the recent events a restarted server gets, and in which order. */

import { describe, expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

async function start(nodes: number, hasSnapshot: (name: string) => boolean = () => true) {
  const node = (name: string) => (hasSnapshot(name) ? { snapshot: '/snapshot' } : {});
  const cluster = await startCluster({ nodes, node }, (own) => {
    const heard: string[] = [];
    own.on('job').subscribe(({ payload }) => heard.push(new TextDecoder().decode(payload)));
    return heard;
  });
  return {
    cluster,
    heard: (name: string) => cluster.apps.get(name),
    emit: (name: string, payload: string) =>
      cluster.call(name, (_, own) => own.emit('job', payload, { coalesce: false })),
  };
}

it('a new member gets the latest 512 events oldest first', async () => {
  const { cluster, heard, emit } = await start(2, () => false);
  const versions = Array.from({ length: 600 }, (_, at) => String(at + 1));
  for (const version of versions) await emit('n1', version);
  await cluster.run(120_000);
  await cluster.stop('n2');
  cluster.restart('n2');
  await cluster.run(10_000);
  expect(heard('n2')?.length).toBeGreaterThan(500);
  expect(heard('n2')).toEqual(versions.slice(-(heard('n2')?.length ?? 0)));
});

describe('a server with a snapshot', () => {
  it.each([1, 2, 3])(
    'gets only the events that it has missed, in rolling deploys of %i at a time',
    async (batch) => {
      const { cluster, heard, emit } = await start(6);
      for (let count = 0; count < 20; count += 1) await emit('n1', 'old');
      await cluster.run(60_000);
      const names = [...cluster.names, ...cluster.names];
      for (let at = 0; at < names.length; at += batch) {
        const restarted = names.slice(at, at + batch);
        for (const name of restarted) await cluster.stop(name);
        await emit(
          cluster.names.find((name) => !restarted.includes(name))!,
          `missed ${at}`,
        );
        for (const name of restarted) {
          cluster.restart(name);
          await cluster.run(700);
        }
        await cluster.run(40_000);
        expect(restarted.map(heard)).toEqual(restarted.map(() => [`missed ${at}`]));
      }
    },
  );

  it.each(['stop', 'crash'] as const)(
    'repeats nothing after a restart that brought no event, and a %s',
    async (halt) => {
      const { cluster, heard, emit } = await start(3);
      await emit('n1', 'old');
      await cluster.run(60_000);
      for (const step of ['stop', halt] as const) {
        await cluster[step]('n3');
        cluster.restart('n3');
        await cluster.run(60_000);
        expect(heard('n3')).toEqual([]);
      }
    },
  );

  it('does not repeat an event that it has got just before its stop', async () => {
    const { cluster, heard, emit } = await start(3);
    await emit('n3', 'last');
    await cluster.stop('n3');
    cluster.restart('n3');
    await cluster.run(60_000);
    expect([heard('n1'), heard('n3')]).toEqual([['last'], []]);
  });

  it.each([
    ['all have', () => true],
    ['no other has', (name: string) => name === 'n3'],
  ])('gets new events with old times after a stop of all, if %s a snapshot', async (_, has) => {
    const { cluster, heard, emit } = await start(3, has);
    for (const payload of ['config', 'old', 'older']) await emit('n1', payload);
    await cluster.run(5_000);
    for (const name of cluster.names) await cluster.stop(name);
    cluster.restart('n1');
    await cluster.run(15_000);
    await emit('n1', 'config');
    for (const name of ['n2', 'n3']) cluster.restart(name);
    await cluster.run(15_000);
    await emit('n2', 'new');
    await cluster.run(60_000);
    expect(cluster.names.map(heard)).toEqual(cluster.names.map(() => ['config', 'new']));
  });
});
