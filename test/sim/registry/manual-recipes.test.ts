/** What the manual says about a peer's changes holds in the simulator, and its recipes work as they are printed. */

import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { compileFunction } from 'node:vm';
import { expect, it } from 'vitest';
import { createActor } from 'xstate';

import { Deferred } from '../../../src/utils/deferred.ts';
import { followMembers } from '../../../src/machines/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** Runs the page's block of code that contains `words`, with `scope` as its variables. */
function runBlock(page: string, words: string, scope: object): Promise<void> {
  const text = readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8');
  const blocks = Array.from(text.matchAll(/^```js\n(.*?)^```$/gms), ([, code = '']) => code);
  const code = blocks.find((block) => block.includes(words));
  return compileFunction(
    `return (async () => {${code}})()`,
    Object.keys(scope),
  )(...Object.values(scope));
}

it('a tag for each process reveals a restart that the cluster does not notice', async () => {
  const lines: string[] = [];
  // The simulator reads a server's options again at each start.
  const tags = {
    get boot() {
      return randomUUID();
    },
  };
  const options = { nodes: ['a', 'b'], node: { tags } };
  const cluster = await startCluster(options, async (node) => {
    if (node.name !== 'a') return;
    const console = { log: (...words: string[]) => lines.push(words.join(' ')) };
    await runBlock('docs/reference/NODE.md', 'has restarted', {
      createNode: () => node,
      seeds: [],
      encryptKey: undefined,
      randomUUID,
      console,
    });
  });
  await cluster.run(10_000);
  cluster.node('a').member$.subscribe(({ kind }) => lines.push(kind));
  cluster.crash('b', { host: true });
  cluster.restart('b');
  await cluster.run(60_000);
  expect(lines).toEqual(['b has restarted', 'member-update']);
});

it('the replicated log cleans up after a peer whose death makes the copying loop throw', async () => {
  const sources = new Set<string>();
  const loop = new Deferred();
  const cluster = await startCluster(
    { nodes: ['a', 'b'], node: { logger: false } },
    async (node) => {
      const registry = await createRegistry(node);
      await registry.register({ service: 'log', port: 8080 });
      const scope = { registry, sources, copyFrom: () => loop.promise };
      if (node.name === 'a') await runBlock('docs/guides/REPLICATED-LOG.md', 'sources.add', scope);
    },
  );
  await cluster.run(10_000);
  expect([...sources]).toEqual(['b']);
  cluster.crash('b', { host: true });
  await cluster.call('a', () => loop.reject(new Error('fetch failed')));
  await cluster.run(60_000);
  expect([...sources]).toEqual([]);
});

it('the streams and the machines name each change as the table of NODE.md does', async () => {
  const page = readFileSync(new URL('../../../docs/reference/NODE.md', import.meta.url), 'utf8');
  const [table = ''] = /^\| the member \|.*?\n\n/ms.exec(page) ?? [];
  const rows = table.trim().split('\n').slice(2);
  const column = (index: number): readonly string[] =>
    rows.flatMap((row) => /`([\w.-]+)` $/.exec(row.split('|')[index] ?? '')?.[1] ?? []);

  using cluster = await startCluster({ nodes: ['a', 'b', 'c'], seed: 1 }, () => undefined);
  const node = cluster.node('a');
  const [kinds, statuses, events] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const statusOfB = () => node.members.get('b')?.status;
  await cluster.run(10_000);
  await cluster.stop('b');
  await cluster.until(() => statusOfB() === 'left');
  const follower = createActor(followMembers(node)).start();
  follower.on('*', ({ type }) => events.add(type));
  node.member$.subscribe(({ kind }) => kinds.add(kind));
  node.suspicion$.subscribe(({ kind }) => kinds.add(kind));
  node.status$.subscribe(({ to }) => statuses.add(to));

  // The changes come in the order of the rows.
  cluster.restart('b');
  await cluster.until(() => statusOfB() === 'alive');
  cluster.faults.isolate(['b']);
  await cluster.until(() => statusOfB() === 'suspect');
  await cluster.settle();
  cluster.crash('b');
  await cluster.until(() => statusOfB() === 'failed');
  await cluster.stop('c');
  await cluster.until(() => node.members.get('c')?.status === 'left');
  await cluster.call('a', () => node.setTags({ role: 'web' }));
  await cluster.call('a', () => node.forceLeave('c', { prune: true }));

  expect([...kinds]).toEqual(column(2));
  expect([...statuses]).toEqual([...new Set(column(3))]);
  expect([...events]).toEqual([...new Set(column(4))]);
});
