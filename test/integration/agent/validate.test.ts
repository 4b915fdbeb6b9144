/** `folkmoot validate` and a starting agent refuse the same configurations, in the same words. */
// @module-tag long

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

import { present } from '../../support/machine/releases.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

const check = { id: 'health', name: 'health', ttl: '30s' };
const large = (name: string) => ({ service: { name, tags: ['x'.repeat(600)] } });

const mistakes: [string, object[], string][] = [
  [
    'a check id in two files',
    [{ service: { name: 'a', check } }, { service: { name: 'b', check } }],
    '1.json: services: b',
  ],
  [
    'a check id of the node in a service',
    [{ check }, { service: { name: 'a', check } }],
    'two checks have the id',
  ],
  [
    'services that are too large together',
    [{ registry_node_bytes_max: 1_024 }, large('a'), large('b')],
    'registry_node_bytes_max',
  ],
  [
    "tags without room for the registry's",
    [{ registry: true, tags: { a: 'x'.repeat(500) } }],
    'its own tag',
  ],
  ['a long mDNS name', [{ discover: 'x'.repeat(70) }], 'not a valid mDNS name'],
];
if (process.platform === 'linux') {
  mistakes.push([
    'two listeners on one port',
    [{ dns_addr: '0.0.0.0:8517', http_addr: '127.0.0.1:8517' }],
    'overlaps',
  ]);
}

it.each(mistakes)('validate and agent refuse %s with the same message', async (_, files, text) => {
  await using folder = temporaryFolder();
  for (const [at, file] of files.entries())
    await writeFile(join(folder.path, `${at}.json`), JSON.stringify(file));
  const flags = [`-config-dir=${folder.path}`, '-bind=127.0.0.1:0', '-rpc-addr=127.0.0.1:0'];
  const run = (command: string) =>
    promisify(execFile)(
      process.execPath,
      [join(present, 'dist/agent/main.js'), command, ...flags],
      { timeout: 60_000 },
    ).catch(({ code, stderr }: { code: number; stderr: string }) => ({ code, stderr }));
  const validated = await run('validate');
  expect(validated).toEqual({ code: 1, stderr: expect.stringContaining(text) });
  expect(await run('agent')).toEqual(validated);
});
