/** The partitioned log opens the files of any release whole. `scripts/stored-log.mjs` has let those releases write them. */

import { readdirSync, readFileSync } from 'node:fs';
import type { promises } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { createRegistry, partitionStatusOf } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { SimulatedDisk } from '../../support/example-logs/simulated-disk.ts';
import { startLogOn } from '../../support/example-logs/simulated-log.ts';

interface Fixture {
  /** What the release itself has answered for each key. */
  readonly answers: Record<string, readonly { id: string }[]>;
  readonly folders: Record<string, Record<string, string>>;
}

const fixtures = join(import.meta.dirname, '../../fixtures/stored-log');

async function diskWith(files: Record<string, string>): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk(() => {});
  const fs = disk.mount() as Pick<typeof promises, 'open'>;
  for (const [name, text] of Object.entries(files))
    await (await fs.open(name, 'w')).appendFile(Buffer.from(text));
  return disk;
}

describe.each(readdirSync(fixtures))('the folders in %s', (file) => {
  const { answers, folders } = JSON.parse(readFileSync(join(fixtures, file), 'utf8')) as Fixture;

  it('give each record in its order, get three copies, and take new records', async () => {
    const registries = new Map<string, Registry>();
    const cluster = await startCluster({ nodes: Object.keys(folders), seed: 1 }, async (node) => {
      const registry = await createRegistry(node);
      await startLogOn(await diskWith(folders[node.name] ?? {}), registry);
      registries.set(node.name, registry);
    });
    const ask = (key: string, init?: RequestInit) =>
      cluster.call('a', async () => {
        const response = await fetch(`http://b/records?key=${encodeURIComponent(key)}`, init);
        return (await response.json()) as unknown[];
      });
    await cluster.until(() => {
      const { partitions = [] } = partitionStatusOf(registries.get('a') as Registry, 'log') ?? {};
      const sound = partitions.filter((one) => one.holders.length === 3 && !one.conditions[0]);
      return sound.length === 64;
    });

    expect(Object.values(answers).flat()).toHaveLength(36);
    for (const [key, records] of Object.entries(answers)) {
      expect(await ask(key)).toEqual(records);
      await ask(key, { method: 'POST', body: 'new', headers: { 'idempotency-key': '0' } });
      // The new record may come first, because the virtual clock is behind those that wrote the files.
      expect(new Set(await ask(key))).toEqual(new Set([...records, { key, id: '0', body: 'new' }]));
    }
  });
});
