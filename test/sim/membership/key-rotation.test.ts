/** The steps of "Replace the key" in the Kubernetes guide, while pods start before and during each of them. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

type Key = 'OLD' | 'NEW';
type Step =
  | { secret: readonly [Key, Key] }
  | { operation: 'install' | 'use' | 'remove'; key: Key; configured: boolean };

const keys = { OLD: Buffer.alloc(32, 1), NEW: Buffer.alloc(32, 2) };
const guide = readFileSync(new URL('../../../docs/guides/KUBERNETES.md', import.meta.url), 'utf8');
const documented = Array.from(
  guide.matchAll(/secret "\$(\w+)" "\$(\w+)"|keys -(\w+)="\$(\w+)"( -configured)?/g),
  ([, primary, spare, operation, key, flag]) =>
    (operation === undefined
      ? { secret: [primary, spare] }
      : { operation, key, configured: flag !== undefined }) as Step,
);

async function rotate(steps: readonly Step[], seed: number) {
  let secret: readonly [Key, Key] = ['OLD', 'OLD'];
  const node = () => ({ encryptKey: keys[secret[0]], keys: [keys[secret[1]]] });
  const suspected: unknown[] = [];
  const cluster = await startCluster({ nodes: 3, seed, node }, (own) => {
    own.suspicion$.subscribe((suspicion) => suspected.push(suspicion));
  });
  for (const step of steps) {
    cluster.add();
    if ('secret' in step) ({ secret } = step);
    else {
      const { operation, key, configured } = step;
      await cluster.call('n1', (_, own) => own.keys[operation](keys[key], { configured }));
    }
    cluster.add();
    await cluster.settle({ withinMs: 60_000 });
  }
  return { suspected, report: await cluster.call('n1', (_, own) => own.keys.list()) };
}

it.each([1, 2])('every pod joins, and ends with only the new key (seed %i)', async (seed) => {
  const { suspected, report } = await rotate(documented, seed);
  expect(suspected).toEqual([]);
  expect([...report.keys]).toEqual([[keys.NEW.toString('base64'), 15]]);
});

it('a pod misses the new key unless the Secret changes first', async () => {
  await expect(rotate(documented.slice(1), 1)).rejects.toThrow(/would be locked out/);
});
