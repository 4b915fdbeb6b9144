/** Faults that follow each other without a wait do what they say, and leave nothing of an ended process behind. */

import { describe, expect, it } from 'vitest';

import { Schedule, startCluster } from '../../../src/testing/index.ts';
import type { ServerAction, ServerCode } from '../../../src/testing/index.ts';

async function played<App>(text: string, code: ServerCode<App>) {
  const schedule = Schedule.parse(text);
  const cluster = await startCluster(schedule, code);
  await cluster.play(schedule);
  return cluster;
}

it.each(['crashes', 'stops'])(
  'a server that %s in the instant of its start is gone',
  async (ending) => {
    const text = `3 servers; n1 crashes; 10 s pass; n1 starts again; n1 ${ending}; 60 s pass`;
    const cluster = await played(text, () => null);
    await cluster.settle();
    expect(cluster.isRunning('n1')).toBe(false);
    expect(cluster.node('n2').members.get('n1')?.status).toBe('failed');
  },
);

it('a crash at any point of a start leaves no node, and runs none of the server’s code', async () => {
  let lateStarts = 0;
  let isDown = false;
  const cluster = await startCluster({ nodes: 2 }, () => void (lateStarts += Number(isDown)));
  cluster.crash('n1');
  for (let turns = 0; turns < 60; turns += 1) {
    isDown = false;
    cluster.restart('n1');
    for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
    cluster.crash('n1');
    isDown = true;
    await cluster.settle();
    expect(cluster.node('n2').members.get('n1')?.status).toBe('failed');
  }
  expect(lateStarts).toBe(0);
});

it('a pause in the instant of a start reaches the new process, which starts after it', async () => {
  const text = '3 servers; n1 crashes; n1 starts again; n1 stands still; 60 s pass';
  const cluster = await played(text, (_, { restarts }) => restarts);
  expect(cluster.isPaused('n1')).toBe(true);
  await cluster.settle();
  expect(cluster.apps.get('n1')).toBe(1);
});

it('an action runs until it waits, and none of it runs after the crash that follows it', async () => {
  const running: boolean[] = [];
  const schedule = Schedule.parse('3 servers; n1 is to write; n1 crashes; 1 s pass');
  const cluster = await startCluster(schedule, () => null);
  const write = async (): Promise<void> => {
    for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
    running.push(cluster.isRunning('n1'));
  };
  await cluster.play(schedule, { write });
  expect(running).toEqual([true]);
});

it('a stop may refuse an action that has begun, but any other error of an action fails the test', async () => {
  const schedule = Schedule.parse('3 servers; n1 is to tag; n1 stops; 10 s pass');
  const play = async (tag: ServerAction<unknown>): Promise<void> =>
    (await startCluster(schedule, () => null)).play(schedule, { tag });
  const begun = (): Promise<void> => new Promise((resolve) => void setTimeout(resolve, 1));
  const tag: ServerAction<unknown> = (_, node) => node.setTags({ role: 'web' });
  await play((app, node) => begun().then(() => tag(app, node)));
  await expect(play(() => begun().then(() => Promise.reject(new Error('a bug'))))).rejects.toThrow(
    'a bug',
  );
  await expect(play((app, node) => (void node.leave(), tag(app, node)))).rejects.toThrow('leaving');
});

it.each([
  'n1 crashes; n3 crashes; n3 starts again; n2 crashes; 10 s pass; n1 starts again; n2 starts again',
  'n1 crashes; n2 crashes; n3 crashes; n3 starts again; n3 is cut off from the others; n1 starts again; n2 starts again; 30 s pass',
])('servers that restart together find one that has restarted alone: %s', async (steps) => {
  const cluster = await played(`3 servers; ${steps}`, () => null);
  await cluster.settle();
  expect([...cluster.node('n3').members.keys()].toSorted()).toEqual(['n1', 'n2', 'n3']);
});

it('the function of the option `node` runs at each start, with the seeded randomness', async () => {
  const run = async () => {
    const node = () => ({ tags: { boot: crypto.randomUUID() } });
    const cluster = await startCluster({ nodes: ['a', 'b'], node }, ({ member$ }) => {
      const kinds: string[] = [];
      member$.subscribe(({ kind }) => kinds.push(kind));
      return kinds;
    });
    const boot = () => cluster.node('b').members.get('a')?.tags.get('boot');
    const before = boot();
    cluster.crash('a');
    cluster.restart('a');
    await cluster.settle();
    return { before, after: boot(), last: cluster.apps.get('b')?.at(-1) };
  };
  const first = await run();
  expect(first.after).not.toBe(first.before);
  expect(first.last).toBe('member-update');
  expect(await run()).toEqual(first);
});

/** Starts n3, for the first or for the second time, and does not wait. Its app counts the seconds in which it has run. */
async function starting(how: 'add' | 'restart') {
  const cluster = await startCluster({ nodes: how === 'add' ? 2 : 3 }, () => {
    const app = { seconds: 0 };
    setInterval(() => (app.seconds += 1), 1_000);
    return app;
  });
  if (how === 'restart') cluster.crash('n3');
  cluster[how]('n3');
  return cluster;
}

describe.each(['add', 'restart'] as const)('a pause right after %s', (how) => {
  it('holds the server until it is resumed', async () => {
    const cluster = await starting(how);
    cluster.faults.pause('n3');
    expect(cluster.isPaused('n3')).toBe(true);
    await cluster.run(60_000);
    expect(cluster.apps.get('n3')?.seconds ?? 0).toBe(0);
    expect(cluster.node('n1').members.get('n3')?.status).not.toBe('alive');
    await cluster.settle();
    expect(cluster.node('n1').members.get('n3')?.status).toBe('alive');
  });

  it('ends at its time', async () => {
    const cluster = await starting(how);
    cluster.faults.pause('n3', 5_000);
    await cluster.run(4_999);
    expect(cluster.isPaused('n3')).toBe(true);
    await cluster.run(5_000);
    expect(cluster.apps.get('n3')?.seconds).toBeGreaterThan(0);
  });

  it.each(['resume', 'crash'])('ends with a %s in the same instant', async (end) => {
    const cluster = await starting(how);
    cluster.faults.pause('n3');
    if (end === 'resume') cluster.faults.resume('n3');
    else {
      cluster.crash('n3');
      cluster.restart('n3');
    }
    await cluster.run(5_500);
    expect(cluster.apps.get('n3')?.seconds).toBe(5);
  });
});
