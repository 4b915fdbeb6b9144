/** Rotations of the key on a shared node whose processes are replaced, beside a Go agent and the last release. */
// @module-tag long

import { join } from 'node:path';

import { createNode } from 'folkmoot';
import { expect, it } from 'vitest';

import { startGoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { importFrom, lastRelease } from '../support/machine/releases.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { Resources } from '../support/processes/resources.ts';
import { keptWarnings } from '../support/results/kept-log.ts';
import { waitFor } from '../support/results/wait-for.ts';

const release = lastRelease();
const keyOf = (byte: number): string => Buffer.alloc(32, byte).toString('base64');
const [first, second, third] = [keyOf(1), keyOf(2), keyOf(3)];
const configured = { configured: true };

describeWithPeers('a shared node beside a Go agent and the last release', (peer) => {
  it.skipIf(!release.isReady)('goes through two rotations in a row', async () => {
    await using resources = new Resources();
    const released = await importFrom<{ createNode: typeof createNode }>(release.root, 'index.js');
    const go = resources.add(await startGoAgent({ peer, name: 'go', encrypt: first }));
    const old = resources.add(
      await released.createNode({
        name: 'old',
        bind: '127.0.0.1:0',
        encryptKey: first,
        logger: false,
      }),
    );
    await old.join([go.address]);
    const { warnings, logger } = keptWarnings();
    const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
    const sharedSocket = join(resources.add(temporaryFolder()).path, 's');
    const worker = async (encryptKey: string, ...keys: string[]) =>
      resources.add(
        await createNode({ name: 'shared', bind, sharedSocket, encryptKey, keys, logger }),
      );
    const [a, b] = [await worker(first), await worker(first)];
    await a.join([go.address]);
    await waitFor(() => old.members.size === 3 && b.members.size === 3);
    await expect(worker(second)).rejects.toThrow('other encryption keys');

    await b.keys.install(second);
    await b.keys.use(second, configured);
    await b.keys.remove(first, configured);

    await b.keys.install(third);
    await b.keys.use(third, configured);
    // The process that takes over was started with neither of the two keys.
    await a.stop();
    await waitFor(() =>
      b.keys.list().then(
        ({ responses }) => responses === 3,
        () => false,
      ),
    );
    await expect(b.keys.remove(second)).rejects.toThrow(/have this key again.*: old, shared\./);
    const c = await worker(third);
    await waitFor(() => warnings.some(({ text }) => String(text).includes('a spare key')));
    await c.keys.remove(second, configured);
    expect([...(await c.keys.list()).keys]).toEqual([[third, 3]]);
    await expect(worker(second)).rejects.toThrow('other encryption keys');
  });
});
