/** A timeout that ends while the process is frozen does not fail a request whose answer is on its way. */
// @module-tag io

import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { CredentialSource } from '../../../../src/backends/settings/credentials.ts';
import { EtcdWatch } from '../../../../src/backends/etcd/etcd-watch.ts';
import { HttpServers } from '../../../../src/backends/transport/http-servers.ts';
import { agentLosses } from '../../../../src/backends/mirror/agent-heartbeat.ts';
import { resolveServerOptions } from '../../../../src/backends/settings/server-options.ts';
import { openServerRegistry } from '../../../../src/backends/server-registry.ts';
import { WriteTimeouts } from '../../../../src/backends/session/write-timeouts.ts';
import { JuteWriter } from '../../../../src/backends/zookeeper/jute.ts';
import { ZkConnection } from '../../../../src/backends/zookeeper/zk-connection.ts';
import { Deferred } from '../../../../src/utils/deferred.ts';
import { abortable } from '../../../../src/node/abort.ts';
import { silentLogger } from '../../../../src/node/logger.ts';
import { connectRpc } from '../../../../src/ports/rpc/client/rpc-client.ts';
import { encodeHeader } from '../../../../src/ports/rpc/messages.ts';
import { systemClock } from '../../../../src/registry/clock.ts';
import { answerTimeout } from '../../../../src/system/time/answer-timeout.ts';
import { FakeServer } from '../../../support/fakes/fake-backend.ts';

const { signal } = new AbortController();
const settings = { log: silentLogger, connectTimeoutMs: 10_000 };
const timers = new Set<{ readonly at: number; run(): void }>();
let now = 0;

// Vitest's fake timers cannot fire late.
beforeEach(() => {
  timers.clear();
  vi.spyOn(performance, 'now').mockImplementation(() => now);
  vi.stubGlobal('clearTimeout', (timer: never) => timers.delete(timer));
  vi.stubGlobal('setTimeout', (run: (value: unknown) => void, ms: number, value: unknown) => {
    const timer = { at: now + ms, run: () => run(value), unref: () => timer };
    timers.add(timer);
    return timer;
  });
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

/** Lets time pass at once, and then runs the expired timers, as Node.js does at a thaw. */
async function freeze(ms = 100_000): Promise<void> {
  now += ms;
  for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.run();
  await nextTurn();
}

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Starts a server that sends each of these answers after a request and a freeze. */
function answerAfterFreezes(...answers: Uint8Array[]): Promise<number> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', () => void freeze().then(() => socket.write(answers.shift() ?? '')));
  });
  return portOf(server);
}

describe('a timeout of 10 s', () => {
  it.each([
    ['on time if the process runs', [9_999, 1]],
    ['one second after a thaw', [60_000, 999, 1]],
    ['one second after a freeze that was only a little longer', [11_000, 999, 1]],
    ['after one extension if the process is busy', Array<number>(6).fill(2_400)],
    ['at the sixth thaw if the process runs only for moments', Array<number>(6).fill(60_000)],
  ])('expires %s', async (_, steps) => {
    const expire = vi.fn<() => void>();
    answerTimeout(10_000, expire);
    for (const ms of steps) {
      expect(expire).not.toHaveBeenCalled();
      await freeze(ms);
    }
    expect(expire).toHaveBeenCalledOnce();
  });

  it('does not expire if the answer is read in the turn in which it ends', async () => {
    const expire = vi.fn<() => void>();
    const cancel = answerTimeout(10_000, expire);
    const thawed = freeze(10_001);
    cancel();
    await thawed;
    expect(expire).not.toHaveBeenCalled();
  });
});

it.each([900, 2_400])(
  'a timeout of 500 ms expires after the process was busy for %i ms',
  async (ms) => {
    const expire = vi.fn<() => void>();
    answerTimeout(500, expire);
    await freeze(ms);
    expect(expire).toHaveBeenCalledOnce();
  },
);

describe('although the process is frozen before each answer', () => {
  it('the RPC client connects and gets its answer', async () => {
    const port = await answerAfterFreezes(encodeHeader(1, ''), encodeHeader(2, ''));
    await using client = await connectRpc({ address: `127.0.0.1:${port}` });
    await expect(client.emit('deploy', '')).resolves.toBeUndefined();
  });

  it('the ZooKeeper client connects and gets its answer', async () => {
    const port = await answerAfterFreezes(
      new JuteWriter().int(0).int(15_000).long(1n).bytes(Buffer.alloc(16)).toFrame(),
      new JuteWriter().int(1).long(0n).int(0).text('/').toFrame(),
    );
    const options = { host: '127.0.0.1', port, tls: undefined, logins: [], session: undefined };
    const connection = await ZkConnection.open({ ...options, timeoutMs: 15_000 }, signal);
    onTestFinished(() => connection?.end(new Error('the test has ended')));
    expect((await connection?.ask('sync'))?.text()).toBe('/');
  });

  it('the HTTP client of Consul and etcd gets the head and the first line of a stream', async () => {
    const server = createHttpServer((_, response) => {
      void freeze().then(async () => {
        response.flushHeaders();
        while (servers.localAddress === undefined && !response.destroyed) await nextTurn();
        await freeze();
        response.end('first\n');
      });
    });
    const urls = [new URL(`http://127.0.0.1:${await portOf(server)}`)];
    const credentials = await CredentialSource.open({}, settings);
    const servers = new HttpServers({ urls, credentials, nonBlockingConnectionsMax: 1 });
    onTestFinished(() => servers.close());
    const lines = servers.lines({ method: 'GET', path: '/' }, signal, () => new Error('refused'));
    expect((await lines.next()).value).toBe('first');
  });

  it('the etcd client finds the change that a silent watch has missed', async () => {
    async function* watch(_: unknown, ended: AbortSignal): AsyncGenerator<object> {
      yield { created: true };
      if (ended === signal) return;
      await freeze();
      ended.throwIfAborted();
      yield { events: [{ kv: { mod_revision: '2' } }] };
    }
    const silent = new EtcdWatch({ watch } as never, { key: '', range_end: '' }, 1);
    await silent.run({ created: () => undefined, changed: () => undefined }, signal);
    await silent.verify(2, signal);
    await expect(silent.verify(2, signal)).rejects.toThrow('gone silent');
  });

  it('a backend gets its credentials', async () => {
    const token = () =>
      nextTurn()
        .then(() => freeze())
        .then(() => 'secret');
    expect((await CredentialSource.open({ token }, settings)).latest.token).toBe('secret');
  });

  it('a registry on a backend opens', async () => {
    const backend = new FakeServer().connect();
    const follow = backend.follow.bind(backend);
    backend.follow = (...args) => freeze().then(() => follow(...args));
    const pause = (ms: number, ended: AbortSignal | undefined): Promise<void> =>
      abortable(new Promise((resolve) => void setTimeout(resolve, ms)), ended);
    const tools = { clock: systemClock, random: () => 0.5, pause };
    const options = resolveServerOptions({ name: 'a', logger: false });
    await using registry = await openServerRegistry(backend, options, tools);
    expect(registry.resolve('web')).toEqual([]);
  });

  it('the caller of a write hears that the backend has refused it', async () => {
    const write = new Deferred();
    const waiting = new WriteTimeouts(systemClock).wait(write.promise, false);
    await freeze();
    write.reject(new Error('refused'));
    await expect(waiting).rejects.toThrow('refused');
  });

  it('a mirror hangs up only on an agent that stays silent after the thaw', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    const answers = [new Deferred(), new Deferred()];
    const client = { stats: () => answers[0]?.promise, hangUp: vi.fn<() => void>() };
    const losses: string[] = [];
    const subscription = agentLosses(client as never).subscribe((loss) => losses.push(loss));
    vi.advanceTimersByTime(1_000);
    await freeze();
    answers.shift()?.resolve();
    await freeze(1_000);
    vi.advanceTimersByTime(1_000);
    await freeze();
    expect(losses).toEqual([]);
    await freeze(1_000);
    subscription.unsubscribe();
    expect(losses).toEqual(['The agent gave no answer within 5000 ms.']);
    expect(client.hangUp).toHaveBeenCalledOnce();
  });
});
