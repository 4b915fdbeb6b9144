/** No old query or event runs a handler, in a cluster with a Go agent and the last release. */
// @module-tag long

import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';

import { createNode, formatAddress } from 'folkmoot';
import { expect, it } from 'vitest';

import { launchFolkmootAgent, startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { importFrom, lastRelease } from '../support/machine/releases.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import { Resources } from '../support/processes/resources.ts';
import { waitFor } from '../support/results/wait-for.ts';

const release = lastRelease();
const linesOf = (file: string) =>
  existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];

describeWithPeers('beside a Go agent and the last release', (peer) => {
  it.skipIf(!release.isReady)(
    'a query that has ended runs on no member that joins later',
    async () => {
      await using resources = new Resources();
      const ran = join(resources.add(temporaryFolder()).path, 'ran');
      await using node = await createNode({ bind: '127.0.0.1:0', logger: false });
      node.answer('restart', () => 'done');
      expect((await node.query('restart', '', { timeoutMs: 600_000 }).summary).end).toBe(
        'answered',
      );
      await waitFor(async () => (await node.stats()).queryQueue === 0, { deadlineMs: 30_000 });

      const flags = [
        `-join=${formatAddress(node.address)}`,
        `-event-handler=query=echo $SERF_QUERY_NAME >> ${ran}`,
      ];
      resources.add(await startGoAgent({ peer, name: 'go', flags }));
      resources.add(
        await startFolkmootAgent({ script: join(release.root, 'dist/agent/main.js'), flags }),
      );
      await waitFor(() => node.members.size === 3);
      node.query('control');
      await waitFor(() => linesOf(ran).length >= 2);
      expect(linesOf(ran)).toEqual(['control', 'control']);
    },
  );

  it.skipIf(!release.isReady).each([
    ['the Go agent', '-join'],
    ['the last release', '-retry-join'],
  ])(
    'a restarted agent runs no old deploy if %s dials it before its own %s',
    async (dialler, flag) => {
      await using resources = new Resources();
      const ran = join(resources.add(temporaryFolder()).path, 'ran');
      const released = await importFrom<{ createNode: typeof createNode }>(
        release.root,
        'index.js',
      );
      const go = resources.add(await startGoAgent({ peer, name: 'go' }));
      const old = resources.add(await released.createNode({ bind: '127.0.0.1:0', logger: false }));
      await old.join([go.address]);
      const web = { name: 'web', port: await freePort('127.0.0.1') };
      const handler = `-event-handler=user:deploy=cat >> ${ran}`;
      const before = resources.add(
        await startFolkmootAgent({ ...web, flags: [handler, `-join=${go.address}`] }),
      );
      await go.emit('deploy', 'v1');
      await waitFor(async () => linesOf(ran).length === 1 && (await old.stats()).eventTime > 1);
      await waitFor(
        async () =>
          (await go.serf('info')).includes('event_queue = 0') &&
          (await old.stats()).eventQueue === 0,
      );
      await before.kill();

      // This seed accepts the connection, and never answers.
      const seed = createServer((socket) => socket.on('error', () => undefined).resume()).listen(
        0,
        '127.0.0.1',
      );
      resources.add({ [Symbol.asyncDispose]: async () => void seed.close() });
      await once(seed, 'listening');
      const dialled = once(seed, 'connection');
      const seedFlag = `${flag}=127.0.0.1:${(seed.address() as AddressInfo).port}`;
      const after = resources.add(
        await launchFolkmootAgent({ ...web, flags: [handler, seedFlag] }),
      );
      await dialled;
      await (dialler === 'the Go agent' ? go.join(after.address) : old.join([after.address]));
      await waitFor(async () => Object.keys(await after.view()).length === 3);
      await go.emit('deploy', 'v2');
      await waitFor(() => linesOf(ran).includes('v2'));
      expect(linesOf(ran)).toEqual(['v1', 'v2']);
    },
  );
});
