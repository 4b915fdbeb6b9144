/** The cached answers of the Consul HTTP port change as soon as their data does. */
// @module-tag long

import { gunzipSync } from 'node:zlib';
import { request } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { waitFor } from '../../support/results/wait-for.ts';

let node: FolkmootNode;
let base = '';

beforeAll(async () => {
  node = await createNode({ name: 'a', bind: '127.0.0.1:0', profile: 'local' });
  const server = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  base = `http://${formatAddress(server.address)}/v1`;
  for (const ID of ['web-1', 'web-2']) {
    const Check = { TTL: '1h', Status: 'passing' };
    await put('agent/service/register', { ID, Name: 'web', Port: 80, Check });
  }
});

afterAll(() => node.shutdown());

async function put(path: string, body?: object): Promise<void> {
  const response = await fetch(`${base}/${path}`, { method: 'PUT', body: JSON.stringify(body) });
  expect([path, response.status, await response.text()]).toEqual([path, 200, '']);
}

interface Entry {
  readonly Service: { readonly ID: string; readonly ModifyIndex: number };
  readonly Checks: readonly { readonly CheckID: string; readonly Output: string }[];
}

const passing = 'health/service/web?passing';

async function ask(path = passing) {
  const response = await fetch(`${base}/${path}`);
  const entries = (await response.json()) as readonly Entry[];
  return { entries, index: Number(response.headers.get('X-Consul-Index')) };
}

const idsOf = ({ entries }: { readonly entries: readonly Entry[] }) =>
  entries.map(({ Service }) => Service.ID);

it('cached answers follow each change at once', async () => {
  expect(idsOf(await ask())).toEqual(['web-1', 'web-2']);
  expect(idsOf(await ask())).toEqual(['web-1', 'web-2']);
  await put('agent/check/fail/service:web-1');
  expect(idsOf(await ask())).toEqual(['web-2']);
  await put('agent/check/pass/service:web-1');
  expect(idsOf(await ask())).toEqual(['web-1', 'web-2']);
});

it('cached answers soon show a check’s new output, although no status has changed', async () => {
  const outputs = async () =>
    (await ask()).entries.flatMap(({ Checks }) => Checks.map(({ Output }) => Output));
  await put('agent/check/pass/service:web-2?note=first');
  await waitFor(async () => (await outputs()).includes('first'));
  await put('agent/check/pass/service:web-2?note=second');
  await waitFor(async () => (await outputs()).includes('second'));
});

it('cached answers keep the index of an instance when another instance changes', async () => {
  const indexes = ({ entries }: { readonly entries: readonly Entry[] }) =>
    new Map(entries.map(({ Service }) => [Service.ID, Service.ModifyIndex]));
  const before = await ask('health/service/web');
  await put('agent/check/warn/service:web-1');
  const after = await ask('health/service/web');
  expect(after.index).toBeGreaterThan(before.index);
  expect(indexes(after).get('web-1')).toBeGreaterThan(indexes(before).get('web-1') ?? Infinity);
  expect(indexes(after).get('web-2')).toBe(indexes(before).get('web-2'));
  await put('agent/check/pass/service:web-1');
});

it('cached answers are shared by all blocking queries that a change wakes, and never end a later query early', async () => {
  const { index } = await ask();
  const waiting = ['5m', '4m', '3m'].map((wait) => ask(`${passing}&index=${index}&wait=${wait}`));
  await put('agent/check/fail/service:web-2');
  const woken = await Promise.all(waiting);
  expect(woken.map(idsOf)).toEqual([['web-1'], ['web-1'], ['web-1']]);
  const next = woken[0]?.index ?? 0;
  expect(next).toBeGreaterThan(index);
  // An encoded name is that of the parameter, too.
  for (const name of ['index', '%69ndex']) {
    const startedAt = performance.now();
    expect((await ask(`${passing}&wait=200ms&${name}=${next}`)).index).toBe(next);
    expect(performance.now() - startedAt).toBeGreaterThan(190);
  }
  await put('agent/check/pass/service:web-2');
});

it('cached answers are compressed for clients that accept compression', async () => {
  const read = (headers: Readonly<Record<string, string>>) =>
    new Promise<{ readonly encoding: string | undefined; readonly body: Buffer }>((resolve) => {
      request(`${base}/${passing}`, { headers, agent: false }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        const encoding = response.headers['content-encoding'];
        response.on('end', () => resolve({ encoding, body: Buffer.concat(chunks) }));
      }).end();
    });
  const plain = await read({});
  expect(plain.encoding).toBeUndefined();
  for (const _ of [1, 2]) {
    const zipped = await read({ 'Accept-Encoding': 'gzip' });
    expect(zipped.encoding).toBe('gzip');
    expect(gunzipSync(zipped.body)).toEqual(plain.body);
  }
});
