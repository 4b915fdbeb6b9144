/** The clients by name keep their rules while connections break, and are as good as new afterwards. */

import { once } from 'node:events';
import { createServer, request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { fetch, request } from 'undici';
import { expect, it } from 'vitest';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { createSocket } from '../../../src/clients/net/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { schedules } from '../../../src/testing/fast-check.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { Schedule } from '../../../src/testing/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { size } from '../../support/runner/night.ts';

type Method = 'GET' | 'POST';
/** Returns the whole answer. No call has a timeout, so one that misses the end of its connection hangs. */
type Client = (method: Method, path: string) => Promise<string>;

const origin = 'http://web.service.folkmoot';
const bodyOf = (method: Method): string | null => (method === 'POST' ? 'data' : null);

const clients: Record<string, (registry: Registry) => Client> = {
  undici(registry) {
    const dispatcher = registryDispatcher(registry);
    return async (method, path) =>
      (await request(origin + path, { dispatcher, method, body: bodyOf(method) })).body.text();
  },
  fetch(registry) {
    const dispatcher = registryDispatcher(registry);
    return async (method, path) =>
      (await fetch(origin + path, { dispatcher, method, body: bodyOf(method) })).text();
  },
  'node:http'(registry) {
    const agent = new RegistryAgent(registry);
    return async (method, path) => {
      const outgoing = httpRequest(origin + path, { agent, method });
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        outgoing.on('response', resolve).on('error', reject).end(bodyOf(method));
      });
      return text(response);
    };
  },
  'node:net': (registry) => async (method, path) => {
    const socket = createSocket(registry, 'web').connect();
    socket.write(`${method} ${path} HTTP/1.0\r\n\r\n`);
    const [answer] = await Promise.all([text(socket), once(socket, 'close')]);
    return answer.split('\r\n\r\n')[1] ?? '';
  },
};

interface Call {
  readonly method: Method;
  readonly path: string;
  readonly time: number;
  outcome?: string;
}

async function serve(registry: Registry, name: string, handled: Map<string, string[]>) {
  const server = createServer(({ url = '' }, response) => {
    handled.set(url, [...(handled.get(url) ?? []), name]);
    // Some answers come at once, and some in two parts.
    if (Math.random() < 0.5) {
      response.end(url);
      return;
    }
    response.write('/');
    setTimeout(() => response.end(url.slice(1)), 20);
  });
  await registry.serve('web', server.listen(80));
}

function codeOf(error: NodeJS.ErrnoException): string {
  return error.code ?? (error.cause === undefined ? String(error) : codeOf(error.cause as Error));
}

/** Returns the number of calls that have failed. */
async function play(schedule: Schedule, clientOf: (registry: Registry) => Client): Promise<number> {
  const handled = new Map<string, string[]>();
  const calls: Call[] = [];
  using cluster = await startCluster(schedule, async (node) => {
    const registry = await createRegistry(node);
    if (node.name !== 'caller') return serve(registry, node.name, handled);
    await registry.waitFor('web', { min: 2 });
    const client = clientOf(registry);
    const begin = async (method: Method): Promise<void> => {
      const call: Call = { method, path: `/${calls.length}`, time: cluster.now };
      calls.push(call);
      call.outcome = await client(method, call.path).catch(codeOf);
    };
    return () => setInterval(() => void begin(Math.random() < 0.5 ? 'GET' : 'POST'), 300);
  });
  const timer = await cluster.call('caller', (startCalls) => startCalls?.());
  await cluster.play(schedule);
  await cluster.settle({ quietMs: 100 });
  const calmSince = cluster.now;
  await cluster.run(3_000);
  await cluster.call('caller', () => clearInterval(timer));
  await cluster.run(100);
  for (const { path, time, outcome } of calls) {
    expect(time < calmSince ? [path, 'ECONNRESET'] : [path]).toContain(outcome);
  }
  const writes = calls.filter(({ method }) => method === 'POST');
  expect(writes.filter(({ path }) => (handled.get(path)?.length ?? 0) > 1)).toEqual([]);
  return calls.filter(({ outcome }) => outcome === 'ECONNRESET').length;
}

it.each(Object.entries(clients))(
  'under resets, each call of %s ends with its answer or ECONNRESET, and no write runs twice',
  async (_, clientOf) => {
    const nodes = ['caller', 'web-1', 'web-2'];
    const resets = schedules({ nodes, kinds: ['reset'], waitSecondsMax: 2 });
    let failures = 0;
    const property = fc.property(resets, async (schedule) => {
      failures += await play(schedule, clientOf);
    });
    await fc.assert(property, { numRuns: cases(size({ ci: 20, night: 100 })) });
    expectOverall(() => expect(failures).toBeGreaterThan(size({ ci: 20, night: 100 })));
  },
);
