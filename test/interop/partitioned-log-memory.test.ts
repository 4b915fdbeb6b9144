/** The partitioned log moves far more data than its servers have in memory. */
// @module-tag night
// @module-tag heavy

import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { LogServers } from '../support/example-logs/partitioned-log.ts';

const example = new URL('../../examples/partitioned-log/record.mjs', import.meta.url);
const { encode } = (await import(example.href)) as { encode(this: void, record: object): Buffer };

const megabyte = 2 ** 20;
const [partitions, recordsEach, bodyBytes] = [64, 1_024, 16_384];

it.skipIf(!existsSync('/proc/self/status'))(
  'no server needs more than 400 MB while 1 GB of records moves',
  async () => {
    await using node = await createNode({ name: 'user', bind: '127.0.0.1:0', label: 'log' });
    const registry = await createRegistry(node);
    const env = { SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0' };
    await using servers = new LogServers(registry, env);
    const pathOf = (name: string, file: string): string => join(servers.folderOf(name), file);
    mkdirSync(servers.folderOf('a'), { recursive: true });
    // The note of a last server. Files without one would wait for a third server.
    const member = JSON.stringify(['a', 'log']);
    const groups = Array.from({ length: partitions }, (_, partition) => [partition, 0]);
    const note = { version: 1, member, count: partitions, members: [member], groups };
    writeFileSync(pathOf('a', 'note'), JSON.stringify(note));
    // A move never looks at the keys, so all partitions can have the same records.
    const body = 'x'.repeat(bodyBytes);
    const lines = Array.from({ length: recordsEach }, (_, id) =>
      encode({ key: 'k', id: `r${id}`, body }),
    );
    const bytes = Buffer.concat(lines);
    for (let one = 0; one < partitions; one += 1) writeFileSync(pathOf('a', `${one}.log`), bytes);

    await servers.start(['a', 'b'], 480_000);
    const sizes = servers.filesOf('b').map((file) => statSync(pathOf('b', file)).size);
    expect(sizes).toEqual(Array(partitions).fill(bytes.length));
    const peaks = ['a', 'b'].map((name) => Math.round(servers.peakMemoryOf(name) / megabyte));
    expect(Math.max(...peaks)).toBeLessThan(400);
  },
  600_000,
);
