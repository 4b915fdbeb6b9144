/** Blocking queries: each change wakes those who asked for it, and nobody else. Consul was observed to do the same. */
// @module-tag long

import { connect } from 'node:net';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import { waitFor } from '../../support/results/wait-for.ts';

let node: FolkmootNode;
let other: FolkmootNode;
let base = '';

const put = async (path: string, body?: object): Promise<void> => {
  const response = await fetch(`${base}/v1/agent/${path}`, {
    method: 'PUT',
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  expect([response.status, await response.text()]).toEqual([200, '']);
};

const register = (Name: string, more = {}) =>
  put('service/register', { Name, Port: 1, Check: { TTL: '1h', Status: 'passing' }, ...more });

async function ask(path: string, signal?: AbortSignal) {
  const response = await fetch(`${base}/v1/${path}`, { ...(signal && { signal }) });
  const index = Number(response.headers.get('X-Consul-Index'));
  return { index, json: await response.json() };
}

async function waiters(): Promise<number> {
  const metrics = await (await fetch(`${base}/metrics`)).text();
  return Number(/^folkmoot_http_requests_waiting (\d+)$/m.exec(metrics)?.[1]);
}

const also = (path: string): string => (path.includes('?') ? '&' : '?');

beforeAll(async () => {
  node = await createNode({ name: 'n1', bind: '127.0.0.1:0' });
  other = await createNode({ name: 'n2', bind: '127.0.0.1:0' });
  const server = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  base = `http://${formatAddress(server.address)}`;
  const services = await createRegistry(other);
  await services.register({ service: 'far', port: 1 });
  await other.join([formatAddress(node.address)]);
  await waitFor(async () => 'far' in ((await ask('catalog/services')).json as object));
  for (const name of ['a', 'b']) await register(name);
});

afterAll(() => Promise.all([node.shutdown(), other.shutdown()]));

const warn = (service: string, note: string) => () =>
  put(`check/warn/service:${service}?note=${note}`);
const pass = (service: string) => () => put(`check/pass/service:${service}`);

/** In this order, as each change stays. */
const changes: readonly (readonly [string, string, () => Promise<void>, boolean])[] = [
  ['health/service/a', 'a check of another service', warn('b', 'x'), false],
  ['health/state/any', 'a check', pass('b'), true],
  ['health/service/a', 'its check', warn('a', 'x'), true],
  ['health/service/a?passing', 'another note, with the same status', warn('a', 'y'), true],
  ['health/service/a', 'the same status and note again', warn('a', 'y'), false],
  ['health/node/n2', 'a check of another node', pass('a'), false],
  ['health/node/n1', 'a check of its own', warn('a', 'x'), true],
  ['catalog/services', 'a new service', () => register('c'), true],
  ['catalog/services', 'a check', pass('a'), false],
  ['catalog/services', 'a second instance', () => register('c', { ID: 'c2' }), true],
  ['catalog/services', 'its new port', () => register('c', { ID: 'c2', Port: 2 }), true],
  ['catalog/services', 'its end', () => put('service/deregister/c2'), true],
  ['catalog/services?filter=ServicePort==1', 'a check', warn('c', 'x'), false],
  ['catalog/nodes', 'a new service', () => register('d'), false],
  ['catalog/node/n1', 'a check', warn('a', 'x'), false],
  ['catalog/node/n2', 'a service of another node', () => register('e'), false],
  ['catalog/node/n1', 'a service of its own', () => register('f'), true],
  ['health/service/g', 'another new service', () => register('h'), false],
  ['health/service/g', 'its first instance', () => register('g'), true],
  ['health/service/g', 'the end of its last instance', () => put('service/deregister/g'), true],
  ['health/service/g', 'its return', () => register('g'), true],
  ['catalog/service/b', 'a check', warn('b', 'x'), false],
  ['catalog/service/b', 'the same registration again', () => register('b'), false],
  ['catalog/service/b', 'another port', () => register('b', { Port: 2 }), true],
  [
    'catalog/service/b',
    'another warning weight',
    () => register('b', { Port: 2, Weights: { Passing: 1, Warning: 5 } }),
    true,
  ],
  [
    'catalog/services?filter=ServicePort==3',
    'a port that the filter selects',
    () => register('b', { Port: 3 }),
    true,
  ],
  ['catalog/nodes', 'other tags of a member', () => other.setTags({ rack: '7' }), true],
  ['health/service/far', 'other tags of its member', () => other.setTags({}), true],
  ['health/node/n2', 'maintenance of another node', () => put('maintenance?enable=true'), false],
  ['health/node/n1', 'the end of maintenance', () => put('maintenance?enable=false'), true],
];

describe('a blocking query', () => {
  it.each(changes)(
    'for %s gets a higher index after %s only if that concerns its data',
    async (path, _, change, isWoken) => {
      const before = await ask(path);
      const wait = isWoken ? '5m' : '200ms';
      const waiting = ask(`${path}${also(path)}index=${before.index}&wait=${wait}`);
      await change();
      const after = await waiting;
      // An answer to nothing new has the same index.
      expect(after.index > before.index).toBe(isWoken);
      expect(after.index).toBeGreaterThanOrEqual(before.index);
    },
  );

  it('is forgotten when its client disconnects', async () => {
    const gone = new AbortController();
    const { index } = await ask('catalog/nodes');
    const waits = Array.from({ length: 20 }, () =>
      ask(`catalog/nodes?index=${index}`, gone.signal),
    );
    const ends = Promise.allSettled(waits);
    await waitFor(async () => (await waiters()) === 20);
    gone.abort();
    await waitFor(async () => (await waiters()) === 0);
    expect((await ends).every(({ status }) => status === 'rejected')).toBe(true);
  });

  it('is forgotten when its client disconnects, also behind other requests on the same connection', async () => {
    const { index } = await ask('catalog/nodes');
    const { hostname, port } = new URL(base);
    const socket = connect(Number(port), hostname);
    const request = `GET /v1/catalog/nodes?index=${index} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
    socket.write(request.repeat(100));
    await waitFor(async () => (await waiters()) === 100);
    socket.destroy();
    await waitFor(async () => (await waiters()) === 0);
  });

  it('misses no change, however fast they come', async () => {
    const seen: number[] = [];
    const watching = (async () => {
      let index = 0;
      while (seen.at(-1) !== 100) {
        const answer = await ask(`catalog/service/fast?index=${index}`);
        expect(answer.index).toBeGreaterThan(index);
        ({ index } = answer);
        const [instance] = answer.json as { readonly ServicePort: number }[];
        if (instance !== undefined) seen.push(instance.ServicePort);
      }
    })();
    for (let port = 1; port <= 100; port += 1) await register('fast', { Port: port });
    await watching;
    expect(seen).toEqual(seen.toSorted((a, b) => a - b));
  });
});

describe('the index of event/list', () => {
  const fire = (name: string) => fetch(`${base}/v1/event/fire/${name}`, { method: 'PUT' });

  /** As Go's client derives it from the ID of an event. */
  function folded(id: string): number {
    const digits = id.replaceAll('-', '');
    return Number(BigInt(`0x${digits.slice(0, 16)}`) ^ BigInt(`0x${digits.slice(16)}`));
  }

  it('does not rise for an event that is meant for another datacenter', async () => {
    const refused = await fire('abroad?dc=dc9');
    expect([refused.status, await refused.text()]).toEqual([500, 'No path to datacenter']);
    expect((await fire('home?dc=dc1')).status).toBe(200);
    await ask('event/list?name=home&index=1');
    expect(await ask('event/list?name=abroad')).toEqual({ index: 1, json: [] });
  });

  it('names the last event, and rises with each', async () => {
    let { index } = await ask('event/list?name=deploy');
    expect(index).toBe(1);
    for (let count = 1; count <= 10; count += 1) {
      const waiting = ask(`event/list?name=deploy&index=${index}`);
      await fire('other');
      await fire('deploy');
      const answer = await waiting;
      const events = answer.json as readonly { readonly ID: string }[];
      expect(events).toHaveLength(count);
      expect(answer.index).toBe(folded(events.at(-1)?.ID ?? ''));
      expect(answer.index).toBeGreaterThan(index);
      ({ index } = answer);
    }
  });
});
