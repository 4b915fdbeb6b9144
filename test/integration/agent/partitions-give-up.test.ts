/** What the command line says about partitions that wait for their disks, and how it gives those up. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { expect, it } from 'vitest';

import { waitFor } from '../../support/results/wait-for.ts';

const program = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));
const members = ['a', 'b', 'c'].map((node) => JSON.stringify([node, 'log']));
/** The disk has partitions 0 and 1 of three. */
const groups = [0, 1].map((partition) => [partition, 0, 1, 2]);

it('doctor and the status name the missing disks and -give-up, which says what it gives up', async () => {
  await using node = await createNode({ name: 'a', bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  const rpc = await serveRpc(node, { listen: '127.0.0.1:0' });
  const env = { ...process.env, FOLKMOOT_RPC_ADDR: formatAddress(rpc.address) };
  const run = (line: string): Promise<string> =>
    new Promise((resolve) => {
      execFile(process.execPath, [program, ...line.split(' ')], { env }, (_, out, err) =>
        resolve(out + err),
      );
    });
  const partitions = registry.partitions('log', { count: 3, copies: 3 });
  const note = JSON.stringify({ version: 1, count: 3, members, groups });
  await partitions.own({
    stored: [0, 1],
    note,
    saveNote() {},
    acquire() {},
    sync() {},
    release() {},
  });
  await registry.register('log', { port: 80 });
  await waitFor(() => partitions.status()?.partitions[0]?.awaited.length === 2);

  const [table, doctor, twice, unknown] = await Promise.all(
    ['partitions', 'doctor', 'partitions -give-up=log web', 'partitions -give-up=web'].map(run),
  );
  expect(table).toMatch(/^0,1 +no-holder .*disk of b or c, .* folkmoot partitions -give-up=log$/m);
  expect(doctor).toContain(
    'start b, c again, or accept the loss with folkmoot partitions -give-up=log',
  );
  expect(twice).toContain('Name the service only once');
  expect(unknown).toContain('owns no partitions of web');

  expect(
    (await run('partitions -give-up=log')).split('\n').map((line) => line.split(/ {2,}/)),
  ).toEqual([
    ['log: 3 partitions go on, and may lack confirmed writes'],
    [''],
    ['Partitions', 'Copies given up', 'Go on with'],
    ['0,1', 'b, c', 'the copy on a'],
    ['2', 'b, c', 'no data'],
    [''],
  ]);
  await waitFor(() => partitions.status()?.counts['no-holder'] === 0);
  expect(await run('partitions -give-up=log')).toBe('No partition of log waits for a copy.\n');
});
