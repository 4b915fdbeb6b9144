/** Requests of clients that use more of Consul than Folkmoot has. */
// @module-tag long

import { createServer } from 'node:http';

import { formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { listening } from '../../support/network/listening.ts';
import { embed } from '../../support/nodes/embedded.ts';

const resources = new Resources();
let api = '';
let strictApi = '';

beforeAll(async () => {
  const node = resources.add(await embed('a'));
  const urlOf = async (emptyKv: boolean) => {
    const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0', emptyKv });
    return `http://${formatAddress(address)}/v1`;
  };
  [api, strictApi] = [await urlOf(true), await urlOf(false)];
  await put('agent/service/register', { ID: 'own-db', Name: 'db', Port: 5_432 });
  await waitFor(async () => (await ask('health/service/db')).text.includes('own-db'));
});

afterAll(() => resources[Symbol.asyncDispose]());

async function ask(path: string, init?: RequestInit) {
  const response = await fetch(`${api}/${path}`, init);
  return { status: response.status, headers: response.headers, text: await response.text() };
}

const put = (path: string, body: object) =>
  ask(path, { method: 'PUT', body: JSON.stringify(body) });

describe('a request for data that Folkmoot does not have', () => {
  it.each([
    ['health/service/db?peer=billing', 400, 'no cluster peering (?peer=billing)'],
    ['catalog/services?ns=shop', 400, '(?ns=shop)'],
    ['catalog/service/db?partition=eu', 400, '(?partition=eu)'],
    ['health/service/db?sameness-group=all', 400, 'no sameness groups'],
    ['health/service/db?connect=true', 400, 'no service mesh'],
    ['agent/members?segment=alpha', 400, 'no network segments'],
    ['agent/members?filter=Name==b', 400, 'cannot filter'],
    ['event/list?filter=Name==b', 400, 'cannot filter'],
    ['prometheus/http_sd?dc=far', 500, 'No path to datacenter'],
    ['status/leader?dc=far', 500, 'No path to datacenter'],
  ])('is refused: %s', async (path, status, text) => {
    expect(await ask(path)).toMatchObject({ status, text: expect.stringContaining(text) });
  });

  it('is refused if a header selects the data, although the URL has a cached answer', async () => {
    const headers = { 'X-Consul-Namespace': 'shop' };
    expect((await ask('health/service/db')).status).toBe(200);
    expect((await ask('health/service/db', { headers })).status).toBe(400);
  });

  it('changes nothing in the default namespace', async () => {
    expect((await put('agent/service/deregister/own-db?ns=shop', {})).status).toBe(400);
    const whole = 'peer=&ns=default&partition=default&connect=false';
    expect((await ask(`health/service/db?${whole}`)).text).toContain('own-db');
  });
});

describe('the key-value store', () => {
  it('refuses a read by default, and names the setting', async () => {
    const response = await fetch(`${strictApi}/kv/a`);
    expect([response.status, await response.text()]).toEqual([
      501,
      expect.stringContaining('http_empty_kv'),
    ]);
  });

  it('with emptyKv has no key, holds a blocking query, and refuses writes', async () => {
    const first = await ask('kv/fabio/config?consistent=&recurse=');
    const index = first.headers.get('X-Consul-Index');
    expect(first).toMatchObject({ status: 404, text: '' });
    expect(Number(index)).toBeGreaterThan(0);
    // Consul's Go client fails without this header.
    expect(first.headers.get('X-Consul-LastContact')).toBe('0');
    const startedAt = performance.now();
    const second = await ask(`kv/fabio/config?index=${index}&wait=200ms`);
    expect(performance.now() - startedAt).toBeGreaterThan(190);
    expect([second.status, second.headers.get('X-Consul-Index')]).toEqual([404, index]);
    for (const method of ['PUT', 'DELETE']) {
      expect((await ask('kv/a', { method })).status).toBe(501);
    }
  });
});

it('fabio registers with an IPv4 address in brackets, and its checks pass', async () => {
  await using server = await listening(createServer((_, response) => response.end('OK')));
  const { port } = server;
  const Checks = [
    { CheckID: 'fabio-ttl', TTL: '15s', DeregisterCriticalServiceAfter: '1m0s' },
    { HTTP: `http://[127.0.0.1]:${port}/health`, Interval: '1s', Timeout: '3s' },
    { HTTP: `http://me:pass@[127.0.0.1]:${port}`, Interval: '1s' },
    { HTTP: `http://:${port}/health`, Interval: '1s' },
    { TCP: `[127.0.0.1]:${port}`, Interval: '1s' },
  ];
  const service = { Name: 'fabio', Address: '127.0.0.1', Port: port, Checks };
  expect(await put('agent/service/register', service)).toMatchObject({ status: 200, text: '' });
  await put('agent/check/update/fabio-ttl', { Status: 'passing', Output: '' });
  await waitFor(async () => (await ask('health/service/fabio?passing')).text.includes('fabio-ttl'));
});
