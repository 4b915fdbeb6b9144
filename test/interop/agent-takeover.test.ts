/** Folkmoot takes over the keyring, snapshot and tags file of a Go agent, and hands them back. */
// @module-tag long

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import type { RpcClient } from '../../src/ports/rpc/index.ts';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import type { Observer } from '../support/agents/view.ts';
import { waitFor } from '../support/results/wait-for.ts';

const keys = [1, 2, 3].map((byte) => Buffer.alloc(32, byte).toString('base64'));
const [first = '', second = '', third = ''] = keys;

describeWithPeers('the directory of an agent', (peer) => {
  it('is taken over from a Go agent by a Folkmoot agent, and back', async () => {
    using folder = temporaryFolder();
    await using resources = new Resources();
    const config = {
      keyring_file: join(folder.path, 'keyring.json'),
      snapshot_path: join(folder.path, 'snapshot'),
      tags_file: join(folder.path, 'tags.json'),
    };
    await writeFile(config.keyring_file, JSON.stringify([first]));
    const port = await freePort('127.0.0.1');
    const friend = resources.add(await startGoAgent({ peer, name: 'friend', encrypt: first }));

    const go = resources.add(await startGoAgent({ peer, name: 'moved', port, config }));
    await go.join(friend.address);
    await go.serf('tags', '-set=role=web', '-set=dc=east');
    await waitFor(() => go.serf('keys', `-install=${second}`), { describe: 'both take a key' });
    await sees(friend, { role: 'web', dc: 'east' });
    // It ends without a leave, and writes down what it still has in mind.
    go.signal('SIGTERM');
    await waitFor(() => go.hasEnded, { describe: 'the Go agent has ended' });
    await isWritten(config.snapshot_path, `alive: friend ${friend.address}`);

    // Nobody tells it whom to join: the snapshot does. Nor its tags, nor its keys.
    const folkmoot = resources.add(await startFolkmootAgent({ name: 'moved', port, config }));
    await sees(folkmoot, { role: 'web', dc: 'east' });
    await sees(friend, { role: 'web', dc: 'east' });
    // A key operation asks everybody by UDP: where a packet is lost it is asked again.
    const ask = <T>(use: (client: RpcClient) => Promise<T>): Promise<NonNullable<T>> =>
      waitFor(() => folkmoot.rpc(use), { describe: 'both do as they are told' });
    const listed = await ask(async (client) => {
      const { keys: found, responses } = await client.listKeys();
      return responses === 2 ? found : undefined;
    });
    expect([...listed].sort(([a], [b]) => (a < b ? -1 : 1))).toEqual([
      [first, 2],
      [second, 2],
    ]);
    await folkmoot.rpc((client) => client.updateTags({ role: 'db' }, ['dc']));
    await ask((client) => client.installKey(third));
    await ask((client) => client.useKey(third));
    await ask((client) => client.removeKey(first));
    await sees(friend, { role: 'db' });
    expect(JSON.parse(await readFile(config.keyring_file, 'utf8'))).toEqual([third, second]);
    await isWritten(config.snapshot_path, `alive: friend ${friend.address}`);
    folkmoot.signal('SIGTERM');
    expect(await folkmoot.exitCode()).toBe(1);

    const again = resources.add(await startGoAgent({ peer, name: 'moved', port, config }));
    await waitFor(() => again.log.includes('Restored 1 tag(s)'));
    await sees(again, { role: 'db' });
    await sees(friend, { role: 'db' });
    await waitFor(async () => /\[2\/2\]/.test(await again.serf('keys', '-list')), {
      describe: 'both have the keys',
    });
  });
});

/** Waits until both members are alive there, and the one that moves has these tags. */
async function sees(observer: Observer, tags: Readonly<Record<string, string>>): Promise<void> {
  await waitFor(
    async () => {
      const { moved, friend } = await observer.view();
      expect(friend?.status).toBe('alive');
      expect(moved).toMatchObject({ status: 'alive', tags });
      expect(moved?.tags).toEqual(tags);
      return true;
    },
    { describe: `${observer.name} sees the tags ${JSON.stringify(tags)}` },
  );
}

/** A snapshot is written a little later. */
async function isWritten(path: string, line: string): Promise<void> {
  await waitFor(async () => (await readFile(path, 'utf8')).split('\n').includes(line), {
    describe: `${line} is in ${path}`,
  });
}
