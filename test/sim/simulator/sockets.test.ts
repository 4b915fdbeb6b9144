/** The servers' own TCP connections and HTTP calls cross the simulated network, so that its faults reach them. */
// @module-tag long

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { Agent, IncomingMessage } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectByTls } from 'node:tls';
import {
  getGlobalDispatcher,
  MockAgent,
  request,
  setGlobalDispatcher,
  Agent as UndiciAgent,
} from 'undici';
import { describe, expect, it, onTestFinished } from 'vitest';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** Sends back what it receives, on port 7. */
function echo(): Socket[] {
  const accepted: Socket[] = [];
  createTcpServer((socket) => {
    accepted.push(socket.on('error', () => undefined));
    socket.pipe(socket);
  }).listen(7);
  return accepted;
}

async function open(host: string, port = 7): Promise<Socket> {
  const socket = connect(port, host);
  await once(socket, 'connect');
  return socket;
}

/** Answers each request on port 80 with the server's name and the request's body. */
async function web(node: FolkmootNode) {
  const registry = await createRegistry(node);
  const server = createServer((incoming, response) => {
    if (incoming.url === '/never') return;
    if (incoming.url === '/moved') response.writeHead(307, { location: 'http://n3/' }).end();
    else void text(incoming).then((body) => response.end(node.name + body));
  });
  await registry.serve('web', server.listen(80));
  return { registry, agent: new RegistryAgent(registry), dispatcher: registryDispatcher(registry) };
}

function getText(url: string, agent?: Agent): Promise<string> {
  return new Promise<IncomingMessage>((resolve, reject) => {
    get(url, { agent }, resolve).on('error', reject);
  }).then(text);
}

const fetchText = async (url: string, init?: RequestInit): Promise<string> =>
  (await fetch(url, init)).text();

describe('a TCP connection between simulated servers', () => {
  it('carries bytes in order, also with loss and delay, and then their end', async () => {
    const cluster = await startCluster({ nodes: 2 }, echo);
    cluster.faults.network({ lossRate: 0.2, delay: { kind: 'uniform', minMs: 1, maxMs: 300 } });
    const words = Array.from({ length: 200 }, (_, index) => `wörd ${index};`);
    const echoed = await cluster.call('n1', async () => {
      const socket = connect(7, 'n2');
      const all = text(socket);
      for (const word of words) await sleep(10, socket.write(word));
      socket.end();
      return all;
    });
    expect(echoed).toBe(words.join(''));
    expect(cluster.apps.get('n2')?.map(({ remoteAddress }) => remoteAddress)).toEqual(['10.0.0.1']);
  });

  it('makes a writer wait for a paused reader', async () => {
    const cluster = await startCluster({ nodes: 2 }, echo);
    const socket = await cluster.call('n1', () => open('n2'));
    const megabyte = Buffer.alloc(2 ** 20, 'x');
    cluster.faults.pause('n2', 3_000);
    const pausedAt = cluster.now;
    await cluster.call('n1', () => new Promise((resolve) => void socket.write(megabyte, resolve)));
    expect(cluster.now - pausedAt).toBeGreaterThanOrEqual(3_000);
    expect((await cluster.call('n1', () => buffer(socket.end()))).equals(megabyte)).toBe(true);
  });

  it('hangs during a cut, resumes after a short one, and times out after a long one', async () => {
    const cluster = await startCluster({ nodes: 2 }, echo);
    const socket = await cluster.call('n1', () => open('n2'));
    const heard: string[] = [];
    socket.on('data', (data) => heard.push(String(data)));
    cluster.faults.isolate(['n2']);
    await cluster.call('n1', () => socket.write('hello'));
    await cluster.run(10_000);
    expect(heard).toEqual([]);
    cluster.faults.heal();
    await cluster.run(3_000);
    expect(heard).toEqual(['hello']);

    cluster.faults.isolate(['n2']);
    const long = { withinMs: 1_000_000 };
    const timedOut = { code: 'ETIMEDOUT' };
    await expect(cluster.call('n1', () => open('n2'), long)).rejects.toMatchObject(timedOut);
    const written = cluster.call('n1', () => (socket.write('again'), once(socket, 'data')), long);
    await expect(written).rejects.toMatchObject(timedOut);
  });

  it('ends when the other process dies, and is refused until that server listens again', async () => {
    const cluster = await startCluster({ nodes: 2 }, echo);
    const socket = await cluster.call('n1', () => open('n2'));
    cluster.crash('n2');
    await cluster.call('n1', () => once(socket, 'close'), { withinMs: 2 });
    const refused = 'connect ECONNREFUSED 10.0.0.2:7';
    await expect(cluster.call('n1', () => open('n2'))).rejects.toThrow(refused);
    cluster.restart('n2');
    await cluster.settle();
    expect((await cluster.call('n1', () => open('n2'))).readyState).toBe('open');
  });

  it('can be opened again with the same socket, after its end and after a refusal', async () => {
    using cluster = await startCluster({ nodes: 2 }, echo);
    const seen: unknown[] = [];
    await cluster.call('n1', () => {
      const socket = connect(7, 'n2');
      socket.on('connect', () => socket.write('echo'));
      socket.on('data', (data) => seen.push(String(data)));
      socket.on('error', ({ code }: NodeJS.ErrnoException) => seen.push(code));
      socket.on('close', () => setTimeout(() => socket.connect(7, 'n2'), 1_000));
    });
    await cluster.run(500);
    cluster.crash('n2');
    await cluster.run(1_500);
    cluster.restart('n2');
    await cluster.run(1_000);
    expect(seen).toEqual(['echo', 'ECONNREFUSED', 'echo']);
  });

  it('has its idle timeout in virtual time', async () => {
    const cluster = await startCluster({ nodes: 2 }, echo);
    const began = cluster.now;
    await cluster.call('n1', () =>
      once(connect({ host: 'n2', port: 7, timeout: 30_000 }), 'timeout'),
    );
    expect((cluster.now - began) / 1_000).toBeCloseTo(30, 1);
  });

  it('fails as a real one does on a port in use, and names TLS as not simulated', async () => {
    const cluster = await startCluster({ nodes: 2 }, echo);
    const listen = (port: number, host?: string) =>
      cluster.call('n1', () => once(createTcpServer().listen(port, host), 'listening'));
    await expect(listen(7)).rejects.toMatchObject({ code: 'EADDRINUSE' });
    await expect(listen(8, '10.0.0.2')).rejects.toMatchObject({ code: 'EADDRNOTAVAIL' });
    await listen(8, '127.0.0.1');
    await expect(cluster.call('n2', () => open('n1', 8))).rejects.toThrow('ECONNREFUSED');
    await expect(cluster.call('n1', () => connectByTls(7, 'n2'))).rejects.toThrow('cannot use TLS');
  });

  it('is also cut between servers that listen on ports of 127.0.0.1', async () => {
    const cluster = await startCluster({ nodes: 2 }, async (node) => {
      const server = createServer((_, response) => response.end(node.name));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    });
    const ask = (name: string) =>
      cluster.call('n1', () =>
        fetchText(cluster.apps.get(name)!, { signal: AbortSignal.timeout(900) }),
      );
    expect(await ask('n2')).toBe('n2');
    cluster.faults.isolate(['n1']);
    await expect(ask('n2')).rejects.toMatchObject({ name: 'TimeoutError' });
    expect(await ask('n1')).toBe('n1');
  });
});

describe('HTTP between simulated servers', () => {
  it('reaches a served service by its name, with every client', async () => {
    const cluster = await startCluster({ nodes: 3 }, web);
    await cluster.settle();
    const url = 'http://web.service.folkmoot/';
    const answers = await cluster.call('n1', async ({ agent, dispatcher }) => {
      const clients = [
        () => getText(url, agent),
        async () => (await request(url, { dispatcher })).body.text(),
        () => fetchText(url, { dispatcher } as unknown as RequestInit),
      ];
      const thirty = (ask: () => Promise<string>) => Promise.all(Array.from({ length: 30 }, ask));
      return Promise.all(clients.map(async (ask) => [...new Set(await thirty(ask))].toSorted()));
    });
    expect(answers).toEqual(Array.from({ length: 3 }, () => ['n1', 'n2', 'n3']));
  });

  it('sends bodies and follows redirects with the global fetch, and fails as fetch does', async () => {
    const cluster = await startCluster({ nodes: 3 }, web);
    const body = 'é'.repeat(400_000);
    const post = (url: string) =>
      cluster.call('n1', () => fetchText(url, { method: 'POST', body }));
    expect((await post('http://n2/')) === `n2${body}`).toBe(true);
    expect((await post('http://n2/moved')) === `n3${body}`).toBe(true);
    const waiting = cluster.call('n1', () =>
      fetchText('http://n2/never').catch((error: unknown) => error),
    );
    await cluster.run(100);
    cluster.crash('n2');
    expect(await waiting).toMatchObject({
      message: 'fetch failed',
      cause: { code: 'UND_ERR_SOCKET' },
    });
    await expect(post('http://n2/')).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });
  });

  it('does not lend the idle connections of one server to another', async () => {
    const cluster = await startCluster({ nodes: 3 }, web);
    for (const ask of [getText, fetchText]) {
      expect(await cluster.call('n1', () => ask('http://n3/'))).toBe('n3');
      cluster.faults.isolate(['n2']);
      const fromCutOff = cluster.call('n2', () => ask('http://n3/'), { withinMs: 2_000 });
      await expect(fromCutOff).rejects.toThrow('did not come within');
      await cluster.settle();
    }
  });

  it('goes to the address in the URL, also if the header Host names another server', async () => {
    const cluster = await startCluster({ nodes: 3 }, web);
    const ask = async () => {
      const options = { dispatcher: new UndiciAgent(), headers: { host: 'n3' } };
      return (await request('http://10.0.0.2/', options)).body.text();
    };
    expect(await cluster.call('n1', ask)).toBe('n2');
  });

  it('fails the test when servers share a dispatcher', async () => {
    const cluster = await startCluster({ nodes: 3 }, web);
    const dispatcher = new UndiciAgent({ connections: 1 });
    const ask = async () => (await request('http://n3/', { dispatcher })).body.text();
    await cluster.call('n1', ask);
    await cluster.run(10);
    await expect(cluster.call('n2', ask)).rejects.toThrow(/n2 threw.*Give each server its own/);
  });

  it("has undici's timeouts in the time of each server, also after another one has crashed", async () => {
    const cluster = await startCluster({ nodes: 3 }, web);
    const ask = () =>
      request('http://n3/never', { dispatcher: new UndiciAgent({ headersTimeout: 20_000 }) });
    await cluster.call('n1', () => void ask());
    await cluster.run(1_000);
    cluster.crash('n1');
    const began = cluster.now;
    await expect(cluster.call('n2', ask)).rejects.toMatchObject({
      code: 'UND_ERR_HEADERS_TIMEOUT',
    });
    expect((cluster.now - began) / 1_000).toBeCloseTo(20, 1);
  });

  it('loses no call in a graceful stop, and gives the same run for the same seed', async () => {
    const run = async (seed: number) => {
      const answers: string[] = [];
      const cluster = await startCluster({ nodes: 3, seed, trace: 'hash' }, web);
      await cluster.call('n1', ({ agent, dispatcher }) => {
        const url = 'http://web.service.folkmoot/';
        const note = (answer: unknown): number => answers.push(`${String(answer)} ${cluster.now}`);
        setInterval(() => {
          getText(url, agent).then(note, note);
          request(url, { dispatcher })
            .then(({ body }) => body.text())
            .then(note, note);
          fetchText('http://n3/').then(note, note);
        }, 200);
      });
      await cluster.run(2_000);
      await cluster.stop('n2');
      cluster.add();
      await cluster.run(5_000);
      return { answers, hash: cluster.traceHash() };
    };
    const first = await run(1);
    const who = new Set(first.answers.map((answer) => answer.split(' ')[0]));
    expect(who).toEqual(new Set(['n1', 'n2', 'n3', 'n4']));
    expect(await run(1)).toEqual(first);
    expect((await run(2)).hash).not.toBe(first.hash);
  });
});

describe('real sockets', () => {
  const portOf = (server: { address(): unknown }): number => (server.address() as AddressInfo).port;

  it('lead from a simulated server to a server of the test', async () => {
    const server = createTcpServer((socket) => socket.end('real')).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const cluster = await startCluster({ nodes: 1, realHosts: ['localhost'] }, () => ({
      answer: text(connect(portOf(server), '127.0.0.1')),
    }));
    expect(await cluster.apps.get('n1')?.answer).toBe('real');
  });

  it('let a server on loopback be served, because all its callers run on this machine', async () => {
    const cluster = await startCluster({ nodes: 1, sockets: 'real' }, async (node) => {
      const server = createTcpServer().listen(0, '127.0.0.1');
      onTestFinished(() => void server.close());
      await once(server, 'listening');
      const registry = await createRegistry(node);
      return registry.serve('web', server, { drainGraceMs: 0 });
    });
    expect(cluster.apps.get('n1')?.registration?.instance?.address).toBe('127.0.0.1');
  });

  it('can be chosen for the servers too', async () => {
    const cluster = await startCluster({ nodes: 1, sockets: 'real' }, () =>
      createTcpServer((socket) => socket.end('real')).listen(0, '127.0.0.1'),
    );
    const server = cluster.apps.get('n1')!;
    onTestFinished(() => void server.close());
    expect(await text(connect(portOf(server), '127.0.0.1'))).toBe('real');
    const mistyped = startCluster({ nodes: 1, sockets: 'virtual' as 'real' }, () => null);
    await expect(mistyped).rejects.toThrow('simulated or real');
  });
});

it("the test's MockAgent answers for a host that is not simulated", async () => {
  const [before, mock] = [getGlobalDispatcher(), new MockAgent()];
  onTestFinished(() => setGlobalDispatcher(before));
  mock.disableNetConnect();
  mock.get('http://pay.test').intercept({ path: '/' }).reply(402);
  setGlobalDispatcher(mock);
  using cluster = await startCluster({ nodes: 1 }, () => undefined);
  expect((await cluster.call('n1', () => fetch('http://pay.test/'))).status).toBe(402);
});
