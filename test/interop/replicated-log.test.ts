/** examples/replicated-log.mjs as its reader runs it: copied out of the repository, on gossip and on etcd. */
// @module-tag long

import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

import { createNode, formatAddress } from 'folkmoot';
import { connectEtcd } from 'folkmoot/etcd';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { afterAll, describe, expect, it } from 'vitest';

import { certificates } from '../support/tls/certificates.ts';
import { Child } from '../support/processes/child.ts';
import { Resources } from '../support/processes/resources.ts';
import { etcdLogin, etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import { SteadyRequests } from '../support/load/steady-requests.ts';
import { folderUntil } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const source = readFileSync(join(root, 'examples', 'replicated-log.mjs'), 'utf8');
const folder = folderUntil(afterAll);
mkdirSync(join(folder, 'node_modules'));
symlinkSync(root, join(folder, 'node_modules', 'folkmoot'));
cpSync(join(root, 'examples', 'replicated-log'), join(folder, 'replicated-log'), {
  recursive: true,
});

describe.concurrent('the replicated log', () => {
  it('loses no request and no record while all its servers are replaced', async () => {
    const node = await createNode({ name: 'user', bind: '127.0.0.1:0', label: 'log' });
    await using resources = new Resources();
    resources.add({ [Symbol.asyncDispose]: () => node.shutdown() });
    const env = { SEEDS: `127.0.0.1:1;${formatAddress(node.address)}`, BIND: '127.0.0.1:0' };
    await expectReplaced(await createRegistry(node), 'gossip.mjs', source, env);
  });

  const breakdowns: Record<string, (response: ServerResponse) => unknown> = {
    'closes the connection': (response) => response.destroy(),
    'answers with an error': (response) => response.writeHead(500).end('{"error":"disk full"}'),
  };

  it.each(Object.entries(breakdowns))(
    'confirms no write while its only peer %s',
    async (how, breakDown) => {
      await using resources = new Resources();
      const node = await createNode({ name: 'peer', bind: '127.0.0.1:0', label: 'log' });
      resources.add({ [Symbol.asyncDispose]: () => node.shutdown() });
      const peer = { isBroken: true, refused: 0 };
      const server = createServer((request, response) => {
        void json(request).then((message) => {
          const { counts, records } = message as { counts: object; records: unknown[] };
          if (!peer.isBroken) return response.end(JSON.stringify({ counts, records: [] }));
          peer.refused += records.length;
          return breakDown(response);
        });
      });
      const registry = await createRegistry(node);
      await registry.serve('log', server.listen(0, '127.0.0.1'), { healthPath: false });
      resources.add(server);
      const file = join(folder, `${how}.mjs`);
      writeFileSync(file, source);
      const env = { NAME: 'a', SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0', PORT: '0' };
      const child = resources.add(new Child({ command: process.execPath, args: [file], env }));
      await waitFor(() => child.lines.includes('following peer'));
      const { port } = await waitFor(() => registry.resolve('log').find((one) => one.node === 'a'));

      const write = fetch(`http://127.0.0.1:${port}/records`, { method: 'POST', body: 'x' });
      const refused = waitFor(() => peer.refused >= 3).then(() => 'the write waits');
      expect(await Promise.race([write, refused])).toBe('the write waits');
      peer.isBroken = false;
      expect((await write).status).toBe(201);
    },
  );

  it('confirms no write whose only peer dies before it has a copy', async () => {
    await using resources = new Resources();
    const node = await createNode({ name: 'peer', bind: '127.0.0.1:0', label: 'log' });
    resources.add({ [Symbol.asyncDispose]: () => node.shutdown() });
    const registry = await createRegistry(node);
    await registry.register('log', { port: 1 });
    const file = join(folder, 'alone.mjs');
    writeFileSync(file, source);
    const env = { NAME: 'a', SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0', PORT: '0' };
    const child = resources.add(new Child({ command: process.execPath, args: [file], env }));
    await waitFor(() => child.lines.includes('following peer'));
    const { port } = await waitFor(() => registry.resolve('log').find((one) => one.node === 'a'));

    const url = `http://127.0.0.1:${port}/records`;
    const write = fetch(url, { method: 'POST', body: 'x' });
    await waitFor(async () => (await (await fetch(url)).text()).includes('"x"'));
    await node.shutdown();
    expect((await write).status).toBe(503);
  });

  it.skipIf(etcdPeer?.status !== 'ready')(
    'also survives the replacement of all servers on etcd, with one line changed',
    async () => {
      await using etcd = await EtcdServer.start();
      const url = `https://127.0.0.1:${etcd.port}`;
      const options = { url, ...etcdLogin, tls: { ca: certificates.ca } };
      await using registry = await connectEtcd(options);
      const line = /On etcd instead: (?<call>.*connectEtcd)\(/.exec(source)?.groups?.['call'];
      const changed = source.replace(
        /^const registry = .*$/m,
        () => `const registry = ${line}(${JSON.stringify(options)});`,
      );
      await expectReplaced(registry, 'etcd.mjs', changed, {});
    },
  );
});

async function expectReplaced(registry: Registry, file: string, code: string, env: object) {
  writeFileSync(join(folder, file), code);
  await using resources = new Resources();
  const start = (NAME: string): Child => {
    const args = [join(folder, file)];
    return resources.add(
      new Child({ command: process.execPath, args, env: { ...env, NAME, PORT: '0' } }),
    );
  };
  const follow = (count: number, children: readonly Child[]) =>
    waitFor(() =>
      children.every((child) => {
        expect(new Set(child.lines.filter(isFollowing)).size, child.text()).toBe(count);
        return true;
      }),
    );
  const old = ['a', 'b'].map(start);
  await Promise.all([follow(1, old), registry.waitFor('log', { min: 2 })]);
  const requests = new SteadyRequests(registry, 'http://log.service.folkmoot/records', 8);
  await requests.more(40);
  const fresh = ['c', 'd'].map(start);
  await Promise.all([follow(3, old), registry.waitFor('log', { min: 4 })]);
  for (const child of old) child.signal('SIGTERM');
  await Promise.all(old.map(({ ended }) => ended));
  await requests.more(40);
  const { answers, failures } = await requests.end();
  expect(failures).toEqual([]);
  expect(old.map((child) => child.process.exitCode)).toEqual([0, 0]);

  const wanted = answers.map((answer) => (JSON.parse(answer) as { id: string }).id).sort();
  const instances = await registry.waitFor('log', { min: fresh.length });
  expect(instances).toHaveLength(fresh.length);
  for (const { port } of instances) {
    expect((await fetch(`http://127.0.0.1:${port}/ready`)).status).toBe(200);
    await waitFor(async () => {
      const response = await fetch(`http://127.0.0.1:${port}/records`);
      const records = (await response.json()) as { id: string }[];
      expect(records.map(({ id }) => id).sort()).toEqual(wanted);
      return true;
    });
  }
}

function isFollowing(line: string): boolean {
  return line.startsWith('following ');
}
