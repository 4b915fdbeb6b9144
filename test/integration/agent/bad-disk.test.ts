/** An agent whose disk fills up, or is read-only, while it runs: what it says, and what stays in its files. */
// @module-tag long

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { makeSmallDisk } from '../../support/snapshot/snapshot-place.ts';

const run = promisify(execFile);
const isRoot = process.getuid?.() === 0;
const diskBytes = 16 * 4_096;

interface Fault {
  readonly disk: string;
  readonly spoil: (folder: string) => Promise<unknown>;
  readonly mend: (folder: string) => Promise<unknown>;
  /** The system makes no disk read-only that has a file open for writing. */
  readonly hasSnapshot: boolean;
  /** What the system says. */
  readonly code: string;
}

const faults: readonly Fault[] = [
  {
    disk: 'is full',
    // Writes what fits, and then fails.
    spoil: (folder) =>
      expect(writeFile(join(folder, 'filler'), new Uint8Array(2 * diskBytes))).rejects.toThrow(
        'ENOSPC',
      ),
    mend: (folder) => rm(join(folder, 'filler')),
    hasSnapshot: true,
    code: 'ENOSPC',
  },
  {
    disk: 'is read-only',
    spoil: (folder) => run('mount', ['-o', 'remount,ro', folder]),
    mend: (folder) => run('mount', ['-o', 'remount,rw', folder]),
    hasSnapshot: false,
    code: 'EROFS',
  },
];

it.skipIf(!isRoot).each(faults)(
  'a disk that $disk loses no stored tags, keys or snapshot, and the agent keeps running',
  async ({ spoil, mend, hasSnapshot, code }) => {
    await using disk = await makeSmallDisk(diskBytes);
    const { folder } = disk;
    const [tags, keyring, snapshot] = ['tags', 'keyring', 'snapshot'].map((name) =>
      join(folder, name),
    );
    if (!tags || !keyring || !snapshot) throw new Error('three files');
    const [first, second, third] = [1, 2, 3].map(() => randomBytes(16).toString('base64'));
    if (!first || !second || !third) throw new Error('three keys');
    await writeFile(keyring, JSON.stringify([first]));
    const flags = [`-tags-file=${tags}`, `-keyring-file=${keyring}`];
    if (hasSnapshot) flags.push(`-snapshot=${snapshot}`);
    await using agent = await startFolkmootAgent({ name: 'a', flags });
    await agent.rpc((client) => client.updateTags({ role: 'old' }));
    const before = await Promise.all([tags, keyring].map((path) => readFile(path, 'utf8')));

    await spoil(folder);
    await expect(agent.rpc((client) => client.updateTags({ role: 'new' }))).rejects.toThrow(code);
    await expect(agent.rpc((client) => client.installKey(second))).rejects.toThrow('failure');
    await agent.rpc((client) => client.emit('heard', undefined, { coalesce: false }));
    expect(await Promise.all([tags, keyring].map((path) => readFile(path, 'utf8')))).toEqual(
      before,
    );
    expect((await agent.view())['a']).toMatchObject({ status: 'alive' });

    // The doctor looks at the disk of the snapshot.
    const examination = await agent.rpc((client) => client.ask('folkmoot-doctor', {}));
    expect(JSON.stringify(examination).includes(`the disk of ${folder} is full`)).toBe(hasSnapshot);

    await mend(folder);
    await agent.rpc((client) => client.updateTags({ role: 'newest' }));
    await agent.rpc((client) => client.installKey(third));
    expect(JSON.parse(await readFile(tags, 'utf8'))).toEqual({ role: 'newest' });
    // The second was used although it could not be written; now it is.
    expect(JSON.parse(await readFile(keyring, 'utf8'))).toEqual([first, second, third]);
    await agent.rpc((client) => client.emit('heard', undefined, { coalesce: false }));
    expect((await readdir(folder)).filter((name) => name.endsWith('.new'))).toEqual([]);
    if (!hasSnapshot) return;
    await waitFor(async () => /^event-clock: 2$/m.test(await readFile(snapshot, 'utf8')), {
      describe: 'the snapshot is written again',
      deadlineMs: 60_000,
    });
  },
);

it.skipIf(!isRoot)(
  'a disk that cannot be written confirms registrations, but no removal or maintenance that a restart would undo',
  async () => {
    await using disk = await makeSmallDisk(diskBytes);
    const http = `127.0.0.1:${await freePort('127.0.0.1')}`;
    await using agent = await startFolkmootAgent({
      config: { data_dir: join(disk.folder, 'data'), http_addr: http },
    });
    const put = async (path: string, body = {}): Promise<number> => {
      const request = { method: 'PUT', body: JSON.stringify(body) };
      return (await fetch(`http://${http}/v1/agent/${path}`, request)).status;
    };
    const read = async (path: string): Promise<readonly string[]> =>
      Object.keys((await (await fetch(`http://${http}/v1/agent/${path}`)).json()) as object);
    for (const Name of ['gone', 'gone-by-rpc', 'sick', 'rested', 'checked']) {
      await put('service/register', { Name, Check: { TTL: '1h', Status: 'passing' } });
    }
    await put('service/maintenance/rested?enable=true');
    const changes = [
      'service/deregister/gone',
      'service/maintenance/sick?enable=true',
      'service/maintenance/rested?enable=false',
      'check/deregister/_service_maintenance:rested',
      'check/deregister/service:checked',
      'maintenance?enable=true',
    ];

    const [{ spoil, mend }] = faults as [Fault];
    await spoil(disk.folder);
    for (const path of [...changes, ...changes]) expect(await put(path), path).toBe(500);
    for (const [command, body] of [
      ['folkmoot-deregister', { id: 'gone-by-rpc' }],
      ['folkmoot-maintenance', { id: 'sick', enable: true }],
    ] as const) {
      await expect(agent.rpc((client) => client.ask(command, body))).rejects.toThrow(
        /in effect, but a restart would undo it.*ENOSPC/,
      );
    }
    expect((await read('services')).toSorted()).toEqual(['checked', 'rested', 'sick']);
    expect((await read('checks')).toSorted()).toEqual([
      '_node_maintenance',
      '_service_maintenance:sick',
      'service:rested',
      'service:sick',
    ]);
    // A service can start and stop, because no restart would bring it back.
    expect([
      await put('service/register', { Name: 'new', Check: { TTL: '1h' } }),
      await put('check/pass/service:new'),
      await put('service/maintenance/new?enable=false'),
      await put('service/deregister/new'),
    ]).toEqual([200, 200, 200, 200]);

    await mend(disk.folder);
    await agent.says('is written again');
    for (const path of changes) expect(await put(path), path).toBe(200);

    await spoil(disk.folder);
    expect(await put('check/deregister/_node_maintenance')).toBe(500);
  },
);
