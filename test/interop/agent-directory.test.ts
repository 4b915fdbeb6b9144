/** A configuration directory that a Go agent has run for days, run by Folkmoot, and by the Go agent again. */
// @module-tag long

import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { connectRpc } from '../../src/ports/rpc/index.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

const [first = '', second = ''] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'));

/** What days of a life leave in a snapshot: members that came and went, a leave and a return, older lines. */
function snapshotOfDays(friend: string): string {
  const lines = ['#alive: nobody 192.0.2.1:1', 'coordinate: {"Vec":[0,0],"Error":1.5}'];
  for (let hour = 0; hour < 72; hour += 1) {
    lines.push(`clock: ${hour * 20}`, `event-clock: ${hour * 7}`, `query-clock: ${hour * 3}`);
    lines.push(`alive: host-${hour} 127.0.0.1:1`, `not-alive: host-${hour}`);
    if (hour === 40) lines.push('leave', 'alive: gone-before 127.0.0.1:2');
    if (hour === 41) lines.push('not-alive: gone-before', 'what-is-this: new');
  }
  lines.push(`alive: friend ${friend}`, 'clock: 2000', 'event-clock: 900', 'query-clock: 700');
  // The power went while it wrote.
  return `${lines.join('\n')}\nalive: torn 127.0`;
}

/** Files that are merged, and others that are not to be read. */
async function writeDirectory(folder: string, friend: string): Promise<void> {
  const base = {
    Tags_File: join(folder, 'tags.json'),
    KEYRING_FILE: join(folder, 'keyring.json'),
    snapshot_path: join(folder, 'snapshot'),
    event_handlers: ['user:base=true'],
    log_level: 'INFO',
    query_size_limit: 0,
    reconnect_interval: '',
    discover: null,
    leave_on_terminate: false,
  };
  const files: Readonly<Record<string, string>> = {
    '00-base.json': `${JSON.stringify(base, null, '\t')}\n# set up by hand; ask ops { before a change`,
    '10-handlers.json': '{ "event_handlers": ["query:ten=true", "*=/bin/true"] }',
    '20-last.json':
      '{ "log_level": "debug", "retry_interval": "1m30s", "user_event_size_limit": 600 }',
    '30-empty.json': ' {} ',
    '40-old.json~': 'a copy of an editor',
    'README.txt': 'not JSON',
    'keyring.txt': '',
    'keyring.json': '',
  };
  for (const [name, text] of Object.entries(files)) {
    if (name !== 'keyring.json') await writeFile(join(folder, 'conf', name), text);
  }
  await mkdir(join(folder, 'conf', 'below'));
  await writeFile(join(folder, 'conf', 'below', 'broken.json'), '{');
  await writeFile(join(folder, 'keyring.json'), `[\n  "${first}",\n  "${second}"\n]\n`);
  await writeFile(join(folder, 'tags.json'), '{"role":"web", "dc": "east ü"}');
  await writeFile(join(folder, 'snapshot'), snapshotOfDays(friend));
}

function byText(a: unknown, b: unknown): number {
  return JSON.stringify(a) < JSON.stringify(b) ? -1 : 1;
}

/** What an agent makes of the directory, once it has found the friend. */
async function whatItIs(address: string): Promise<object> {
  const client = await connectRpc({ address });
  try {
    const members = await waitFor(
      async () => {
        const all = await client.members();
        return all.filter(({ status }) => status === 'alive').length === 2 ? all : undefined;
      },
      { describe: 'it has found its friend', deadlineMs: 60_000 },
    );
    const stats = await client.stats();
    const keys = await client.listKeys();
    return {
      members: members
        .map(({ name, status, tags }) => [name, status, [...tags].sort(byText)])
        .sort(byText),
      handlers: [...(stats.get('event_handlers') ?? [])].sort(byText),
      eventTime: stats.get('serf')?.get('event_time'),
      encrypted: stats.get('serf')?.get('encrypted'),
      keys: [...keys.keys].sort(byText),
    };
  } finally {
    await client.close();
  }
}

describeWithPeers('a directory that is days old', (peer) => {
  it('gives the same result with a Go agent, then a Folkmoot agent, then the Go agent again', async () => {
    await using resources = new Resources();
    const folder = resources.add(temporaryFolder()).path;
    await mkdir(join(folder, 'conf'));
    const friend = resources.add(await startGoAgent({ peer, name: 'friend', encrypt: first }));
    await friend.serf('keys', `-install=${second}`);
    await writeDirectory(folder, friend.address);
    const flags = [`-config-dir=${join(folder, 'conf')}`];
    const port = await freePort('127.0.0.1');
    const place = { name: 'moved', port, flags };

    const go = resources.add(await startGoAgent({ peer, ...place }));
    const asGo = await whatItIs(go.rpcAddress);
    expect(asGo).toMatchObject({
      members: [
        ['friend', 'alive', []],
        [
          'moved',
          'alive',
          [
            ['dc', 'east ü'],
            ['role', 'web'],
          ],
        ],
      ],
      handlers: [
        ['*:', '/bin/true'],
        ['query:ten', 'true'],
        ['user:base', 'true'],
      ],
      eventTime: '901',
      encrypted: 'true',
      keys: [
        [first, 2],
        [second, 2],
      ],
    });
    go.signal('SIGTERM');
    await go.exitCode();

    const folkmoot = resources.add(await startFolkmootAgent(place));
    expect(await whatItIs(folkmoot.rpcAddress)).toEqual(asGo);
    folkmoot.signal('SIGTERM');
    expect(await folkmoot.exitCode()).toBe(1);
    expect(await readFile(join(folder, 'snapshot'), 'utf8')).toContain('event-clock: 900\n');

    // The first Go agent has written its own entry on to the torn line. The next one might rejoin by that entry,
    // which is itself, and stay alone.
    await appendFile(join(folder, 'snapshot'), 'not-alive: torn 127.0alive: moved\n');
    const again = resources.add(await startGoAgent({ peer, ...place }));
    expect(await whatItIs(again.rpcAddress)).toEqual(asGo);
  });
});
