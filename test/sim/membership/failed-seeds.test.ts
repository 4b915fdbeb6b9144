/** A node that no seed lets join says which seeds failed, and why. */

import { describe, expect, it, vi } from 'vitest';
import type { NodeOptions } from '../../../src/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** Starts `new` beside `up`, which runs, and `off`, which answers nothing. Returns its warnings of two minutes. */
async function warningsOf(
  options: Pick<NodeOptions, 'seeds' | 'minMembers' | 'label'>,
): Promise<string[]> {
  const warnings: string[] = [];
  const ignore = (): void => undefined;
  const warn = (fields: object, text: string) =>
    void warnings.push(`${text} ${JSON.stringify(fields)}`);
  const logger = { debug: ignore, info: ignore, warn, error: warn };
  const node = (name: string) => ({ label: 'shop', ...(name === 'new' && { ...options, logger }) });
  const cluster = await startCluster({ nodes: ['up', 'off'], join: false, node }, ignore);
  cluster.crash('off', { host: true });
  cluster.add('new');
  await cluster.run(120_000);
  return warnings;
}

describe('one warning names', () => {
  it.each<[string, Parameters<typeof warningsOf>[0], RegExp]>([
    ['a wrong port', { seeds: ['up:1'] }, /is alone.*up:1 .*gossip port/],
    ['a machine that is off', { seeds: ['off'] }, /is alone.*off \(.*firewall/],
    ['each failed seed', { seeds: ['new', 'up:1', 'off'] }, /is alone.*up:1 .*off \(/],
    ['the seed of a node that waits for members', { seeds: ['up:1'], minMembers: 2 }, /up:1 /],
    ['an unknown host', { seeds: ['nobody'] }, /source of seeds failed.*nobody/],
    ['a URL', { seeds: ['http://up:7946'] }, /http:\/\/up:7946.*It is a URL/],
    ['a URL from a function', { seeds: [() => ['http://up:7946']] }, /up:7946.*It is a URL/],
    [
      'a URL among other addresses, without its password',
      { seeds: [() => ['http://me:hush@up:7946/', 'up:1']] },
      /http:\/\/up:7946.*It is a URL/,
    ],
  ])('%s', async (_, options, pattern) => {
    const warnings = await warningsOf(options);
    expect(warnings).toEqual([expect.stringMatching(pattern)]);
    expect(warnings[0]).not.toContain('hush');
  });
});

it('a seed that refuses the node is named by its own warning only', async () => {
  const warnings = await warningsOf({ seeds: ['up'], label: 'bank' });
  expect(warnings.filter((text) => text.includes('could'))).toEqual([
    expect.stringMatching(/^a seed could not be joined/),
  ]);
});

it.each([[[]], [['new']], [['up']], [['off', 'up:1', 'up']]])(
  'a node with the seeds %j gives no warning',
  async (seeds) => {
    expect(await warningsOf({ seeds })).toEqual([]);
  },
);

it('the members in a snapshot are not reported, because nobody has typed them', async () => {
  const warn = vi.fn<() => void>();
  const logger = { debug: () => undefined, info: () => undefined, warn, error: warn };
  const node = { snapshot: '/snapshot', logger };
  const cluster = await startCluster({ nodes: 2, node }, () => undefined);
  await cluster.run(5_000);
  cluster.crash('n1');
  cluster.crash('n2');
  cluster.restart('n1');
  await cluster.run(15_000);
  const { seeds } = await cluster.until(cluster.node('n1').stats());
  expect(seeds).toMatchObject([{ source: 'snapshot', failures: [expect.anything()] }]);
  expect(warn).not.toHaveBeenCalled();
});

it.each(['http://up:7946', 'http://up:7946/'])('join says that %s is a URL', async (url) => {
  const cluster = await startCluster({ nodes: 1, join: false }, () => undefined);
  await expect(cluster.call('n1', (_, node) => node.join([url]))).rejects.toThrow('It is a URL');
});
