/**
 * Nodes must answer HTTP requests as Consul 1.8.7 did in a recording. `differences` lists the deliberate exceptions.
 */
// @module-tag long

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { consulDifferences } from '../../../scripts/tables/consul-differences.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { maskedDifferences } from './comparable.ts';
import { differences } from './differences.ts';
import { ask, askInstead, exchangesOf, expectAnswer } from './recording.ts';

const nodes = new Map<string, FolkmootNode>();
let port = '';

/** Answers `/s503` with 503, `/redir` with a redirect, and `/slow` never. */
const checked = createServer(({ url = '' }, response) => {
  if (url === '/slow') return;
  if (url === '/redir') response.setHeader('Location', '/s200');
  response.statusCode = url === '/redir' ? 302 : Number(url.slice(2)) || 200;
  response.end(`hello ${response.statusCode}`);
});

beforeAll(async () => {
  await new Promise<void>((resolve) => {
    checked.listen(0, '127.0.0.1', resolve);
  });
  port = String((checked.address() as AddressInfo).port);
});

afterAll(async () => {
  await Promise.all([...nodes.values()].map((node) => node.shutdown()));
  checked.closeAllConnections();
  checked.close();
});

/** Starts a node, and returns where to ask it. */
async function start(name: string, tags: Readonly<Record<string, string>> = {}) {
  const node = await createNode({ name, bind: '127.0.0.1:0', tags });
  nodes.set(`${name} ${nodes.size}`, node);
  const server = await serveConsulHttp(node, { listen: '127.0.0.1:0', scriptChecks: true });
  return { node, asked: { base: `http://${formatAddress(server.address)}`, port } };
}

type Started = Awaited<ReturnType<typeof start>>;

async function register({ asked }: Started, services: readonly object[]): Promise<void> {
  for (const body of services) {
    const request = { method: 'PUT', path: '/v1/agent/service/register', body };
    expect(await ask(request, asked)).toMatchObject({ status: 200, text: '' });
  }
}

describe('a recorded request gets the answer that Consul gave', () => {
  /** Questions that follow new checks, whose first results arrive a moment later. */
  const afterChecks = new Set([
    'http/030-agent-checks',
    'http/084-health-service-web-maint',
    'http/089-health-state-critical-maint',
    'http/155-agent-checks-extra',
  ]);
  let first: Started;

  beforeAll(async () => {
    first = await start('golden-1');
  });

  it.each(exchangesOf('http'))('$name: $method $path', async (exchange) => {
    const { asked } = first;
    if (exchange.name === 'http/160-catalog-services-after') await deregisterAll(first);
    const compare = (): Promise<true> => expectAnswer(exchange, asked);
    await (afterChecks.has(exchange.name) ? waitFor(compare) : compare());
    await askInstead(exchange, asked);
  });
});

async function deregisterAll({ asked }: Started): Promise<void> {
  const { json } = await ask({ method: 'GET', path: '/v1/agent/services' }, asked);
  for (const id of Object.keys(json as object)) {
    await ask({ method: 'PUT', path: `/v1/agent/service/deregister/${id}` }, asked);
  }
}

describe('a recorded request of Consul’s web interface gets the answer that Consul gave', () => {
  let first: Started;

  beforeAll(async () => {
    first = await start('golden-1');
    const ttl = (Status: string, more = {}) => ({ TTL: '1h', Status, ...more });
    await register(first, [
      {
        ID: 'web-1',
        Name: 'web',
        Tags: ['v1', 'blue'],
        Address: '127.0.0.1',
        Port: 28_051,
        Meta: { version: '1.0.0' },
        Check: ttl('passing', { Name: 'web ttl' }),
      },
      { ID: 'db-1', Name: 'db', Port: 28_052, Check: ttl('critical', { Notes: 'disk full' }) },
      { ID: 'batch-1', Name: 'batch', Port: 28_053, Check: ttl('warning') },
    ]);
  });

  it.each(exchangesOf('ui'))('$name: $path', async (exchange) => {
    await expectAnswer(exchange, first.asked);
  });
});

describe('a recorded request for check results gets the answer that Consul gave', () => {
  const url = (path: string) => ({ HTTP: `http://127.0.0.1:28050/${path}`, Interval: '1s' });
  const script = (...Args: string[]) => ({ Args, Interval: '1s', Timeout: '1s' });
  const nobody = '127.0.0.1:28059';
  /** The checks as they were registered, by the name of their service. */
  const checks: Readonly<Record<string, object>> = {
    'alias-missing': { AliasService: 'nope' },
    'alias-node': { AliasNode: 'golden-1' },
    dereg: {
      HTTP: `http://${nobody}/`,
      Interval: '1s',
      DeregisterCriticalServiceAfter: '1m',
    },
    'grpc-refused': { GRPC: nobody, Interval: '1s' },
    'http-200': url('s200'),
    'http-204': url('s204'),
    'http-302': url('redir'),
    'http-404': url('s404'),
    'http-429': url('s429'),
    'http-500': url('s500'),
    'http-big': url('big'),
    'http-post': { ...url('s200'), Method: 'POST', Header: { Host: ['vhost.test'] }, Body: 'ping' },
    'http-refused': { HTTP: `http://${nobody}/`, Interval: '1s' },
    'http-slow': { ...url('slow'), Timeout: '1s' },
    'script-0': script('echo', 'fine'),
    'script-1': script('sh', '-c', 'echo hmm; exit 1'),
    'script-2': script('sh', '-c', 'exit 2'),
    'script-missing': script('/no/such'),
    'script-timeout': script('sleep', '5'),
    'success-before': { ...url('s200'), SuccessBeforePassing: 2 },
    'tcp-ok': { TCP: '127.0.0.1:28050', Interval: '1s' },
    'tcp-refused': { TCP: nobody, Interval: '1s' },
    'ttl-expire': { TTL: '1s', Status: 'passing' },
  };
  let first: Started;

  beforeAll(async () => {
    first = await start('golden-1');
    await register(
      first,
      Object.entries(checks).map(([Name, Check]) => ({ Name, Port: 28_050, Check })),
    );
  });

  it.each(exchangesOf('checks'))('$name: $path', async (exchange) => {
    await waitFor(() => expectAnswer(exchange, first.asked));
  });
});

describe('a recorded request to a cluster of three gets the answer that Consul gave', () => {
  let first: Started;
  let second: Started;
  let third: Started;

  beforeAll(async () => {
    first = await start('golden-1');
    second = await start('golden-2', { rack: 'r1' });
    third = await start('golden-3', { rack: 'r2' });
    for (const { node } of [second, third]) await node.join([formatAddress(first.node.address)]);
    const api = (number: number, tag: string) => ({
      ID: `api-${number}`,
      Name: 'api',
      Port: 9_000 + number,
      Tags: [tag],
      Check: { TTL: '1h', Status: 'passing' },
    });
    await register(second, [api(2, 'east')]);
    await register(third, [api(3, 'west')]);
  });

  /** Those that were asked of the second agent. */
  const ofSecond = new Set([
    'members/006-client-agent-services',
    'members/007-client-catalog-services',
    'members/009-event-list-on-client',
    'members/021-agent-leave',
  ]);

  it.each(exchangesOf('members'))('$name: $method $path', async (exchange) => {
    if (exchange.name === 'members/010-members-failed') await third.node.shutdown();
    const { asked } = ofSecond.has(exchange.name) ? second : first;
    const compare = (): Promise<true> => expectAnswer(exchange, asked);
    // What was said to one node arrives at the others a moment later.
    await (exchange.method === 'GET' ? waitFor(compare) : compare());
  });
});

it('each listed difference from Consul occurs in a recorded answer, and in the manual', () => {
  const names = new Set(
    ['http', 'ui', 'checks', 'members'].flatMap((group) =>
      exchangesOf(group).map(({ name }) => name),
    ),
  );
  expect(Object.keys(differences).filter((name) => !names.has(name))).toEqual([]);
  const reasons = Object.values(differences).map((difference) => difference?.why);
  // No recording has these: the tests of checks and the comparison with a running Consul show them.
  const unrecorded = ['copies', 'kinds'];
  const shown = new Set([...maskedDifferences, ...reasons, ...unrecorded]);
  expect(shown).toEqual(new Set(Object.keys(consulDifferences)));
});
