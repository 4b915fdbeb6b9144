/** `registry.serve` with a server of grpc-js: its registration, the standard health service, and its stop. */
// @module-tag long

import { once } from 'node:events';
import { promisify } from 'node:util';

import { Client, Server, ServerCredentials, credentials, status } from '@grpc/grpc-js';
import type { sendUnaryData } from '@grpc/grpc-js';
import { registerResolver } from 'folkmoot/grpc';
import { describe, expect, it } from 'vitest';

import { waitFor } from '../../support/results/wait-for.ts';
import { ip, member } from './member.ts';

const bytes = (value: Buffer): Buffer => value;
const [checkPath, watchPath] = ['/grpc.health.v1.Health/Check', '/grpc.health.v1.Health/Watch'];
const listPath = '/grpc.health.v1.Health/List';
/** `HealthCheckResponse` with the statuses 1, 2 and 3 of health.proto, in hexadecimal. */
const [serving, notServing, unknown] = ['0801', '0802', '0803'];
const about = (name: string) => Buffer.from([0x0a, name.length, ...Buffer.from(name)]);

/** A server whose method `/shop.Prices/Get` leaves the answer to the test. */
function prices() {
  const server = new Server();
  const held: sendUnaryData<Buffer>[] = [];
  const hold = (_: unknown, answer: sendUnaryData<Buffer>) => void held.push(answer);
  server.register('/shop.Prices/Get', hold, bytes, bytes, 'unary');
  return { server, held };
}

function bind(server: Server, port = 0): Promise<number> {
  return promisify(server.bindAsync.bind(server))(
    `${ip}:${port}`,
    ServerCredentials.createInsecure(),
  );
}

function clientOf(target: string | number) {
  const address = typeof target === 'number' ? `${ip}:${target}` : target;
  const client = new Client(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  /** Resolves with the answer in hexadecimal, or with the name of the error's status. */
  const call = (path: string, request: Buffer = Buffer.alloc(0), deadline = Infinity) =>
    new Promise<string | undefined>((resolve) => {
      client.makeUnaryRequest(path, bytes, bytes, request, { deadline }, (error, answer) =>
        resolve(error === null ? answer?.toString('hex') : status[error.code]),
      );
    });
  const watch = (name: string) => {
    const statuses: string[] = [];
    const stream = client.makeServerStreamRequest(watchPath, bytes, bytes, about(name));
    stream.on('data', (answer: Buffer) => statuses.push(answer.toString('hex')));
    return { statuses, ended: once(stream, 'end') };
  };
  return { call, watch, [Symbol.dispose]: () => client.close() };
}

describe.concurrent('a served gRPC server', () => {
  it.each(['before', 'after'])('is registered where it listens, if it binds %s', async (when) => {
    await using one = await member();
    const { server } = prices();
    const early = when === 'before' ? await bind(server) : undefined;
    // This check is Folkmoot's client of the health service.
    await one.registry.serve('prices', server, { checks: [{ grpc: true }] });
    const port = early ?? (await bind(server));
    expect(await one.registry.waitFor('prices')).toMatchObject([{ address: ip, port }]);
  });

  it('is registered only for the attempt that finds a free port', async () => {
    await using one = await member();
    const [{ server }, other] = [prices(), prices().server];
    const taken = await bind(other);
    await one.registry.serve('prices', server, { id: `prices-${taken}` });
    await expect(bind(server, taken)).rejects.toThrow('EADDRINUSE');
    other.forceShutdown();
    const served = await one.registry.serve('prices', server, { id: 'prices-0' });
    await Promise.all([bind(server), served.registered]);
    expect([...one.registry.registrations.keys()]).toEqual(['prices-0']);
  });

  it('is registered if it is still binding', async () => {
    await using one = await member();
    const { server } = prices();
    const [port] = await Promise.all([bind(server), one.registry.serve('prices', server)]);
    expect(await one.registry.waitFor('prices')).toMatchObject([{ address: ip, port }]);
  });

  it('reports its health and its maintenance through the standard health service', async () => {
    await using one = await member();
    const { server } = prices();
    using client = clientOf(await bind(server));
    let isHealthy = true;
    const served = await one.registry.serve('prices', server, { health: () => isHealthy });
    const check = (name: string) => client.call(checkPath, about(name));
    const answers = await Promise.all(['', 'prices', 'shop.Prices', 'shop'].map(check));
    expect(answers).toEqual([serving, serving, serving, 'NOT_FOUND']);
    expect(await client.call(checkPath)).toBe(serving);
    expect(await client.call(checkPath, Buffer.from([0x0a, 9, 1]))).toBe('INTERNAL');
    const [known, other] = [client.watch(''), client.watch('other')];
    await waitFor(() => known.statuses.length + other.statuses.length === 2);
    isHealthy = false;
    await waitFor(() => known.statuses.length === 2);
    expect([known.statuses, other.statuses]).toEqual([[serving, notServing], [unknown]]);
    isHealthy = true;
    await waitFor(() => known.statuses.at(-1) === serving);
    await served.registration?.maintenance(true);
    expect(await check('')).toBe(notServing);
  });

  it('lists the statuses of all its services', async () => {
    await using one = await member();
    const { server } = prices();
    using client = clientOf(await bind(server));
    await one.registry.serve('prices', server);
    await one.registry.waitFor('prices');
    const entry = (name: string): string => {
      const fields = `${about(name).toString('hex')}1202${serving}`;
      return `0a${Buffer.of(fields.length / 2).toString('hex')}${fields}`;
    };
    const names = ['', 'prices', 'shop.Prices', 'grpc.health.v1.Health'];
    expect(await client.call(listPath)).toBe(names.map(entry).join(''));
    for (let at = 0; at < 97; at += 1)
      server.register(`/s${at}/Get`, () => undefined, bytes, bytes, 'unary');
    expect(await client.call(listPath)).toBe('RESOURCE_EXHAUSTED');
  });

  it('is not serving while an added check is critical', async () => {
    await using one = await member();
    const { server } = prices();
    using client = clientOf(await bind(server));
    const checks = [{ ttlMs: 60_000, initialStatus: 'passing' } as const];
    const { registration } = await one.registry.serve('prices', server, { checks });
    await one.registry.waitFor('prices');
    const watch = client.watch('prices');
    await waitFor(() => watch.statuses.length === 1);
    await registration?.report('ttl', 'critical');
    await waitFor(() => watch.statuses.length === 2);
    expect([watch.statuses, await client.call(checkPath)]).toEqual([
      [serving, notServing],
      notServing,
    ]);
  });

  it('is not serving while health hangs, and serves again although those calls never end', async () => {
    await using one = await member();
    const { server } = prices();
    using client = clientOf(await bind(server));
    let isStuck = false;
    const health = () => !isStuck || new Promise<boolean>(() => undefined);
    await one.registry.serve('prices', server, { health, check: { intervalMs: 200 } });
    await one.registry.waitFor('prices');
    const early = client.watch('');
    await waitFor(() => early.statuses.length === 1);
    isStuck = true;
    await Promise.all([client.call(checkPath), waitFor(() => early.statuses.length === 2)]);
    const late = client.watch('');
    await waitFor(() => late.statuses.length === 1);
    expect([early.statuses, late.statuses]).toEqual([[serving, notServing], [notServing]]);
    expect(await client.call(checkPath)).toBe(notServing);
    isStuck = false;
    await waitFor(() => late.statuses.at(-1) === serving);
  });

  it.each([false as const, { intervalMs: 600_000 }, { name: 'db', intervalMs: 600_000 }])(
    'follows health at once and both ways, with check: %j',
    async (check) => {
      await using one = await member();
      const { server } = prices();
      using client = clientOf(await bind(server));
      let isHealthy = false;
      await one.registry.serve('prices', server, {
        health: () => isHealthy,
        check,
        eventLoopCheck: false,
      });
      for (const path of [checkPath, listPath]) {
        for (isHealthy of [false, true]) {
          expect((await client.call(path))?.slice(-4)).toBe(isHealthy ? serving : notServing);
        }
      }
    },
  );

  it('keeps a failure while health hangs, until a call succeeds, however late', async () => {
    await using one = await member();
    const { server } = prices();
    using client = clientOf(await bind(server));
    let result: boolean | Promise<boolean> = true;
    await one.registry.serve('prices', server, {
      health: () => result,
      check: { intervalMs: 600_000, timeoutMs: 300 },
      eventLoopCheck: false,
    });
    await one.registry.waitFor('prices');
    result = false;
    expect(await client.call(checkPath)).toBe(notServing);
    let finish: (isWell: boolean) => void = () => undefined;
    result = new Promise((resolve) => (finish = resolve));
    expect(await client.call(checkPath)).toBe(notServing);
    result = new Promise(() => undefined);
    finish(true);
    expect(await client.call(checkPath)).toBe(serving);
  });

  it('answers before the deadline if health is slow, and keeps the latest result', async () => {
    await using one = await member();
    const { server } = prices();
    using client = clientOf(await bind(server));
    const calls: ((isWell: boolean) => void)[] = [];
    const health = () => new Promise<boolean>((resolve) => void calls.push(resolve));
    await one.registry.serve('prices', server, { health, check: false, eventLoopCheck: false });
    const ask = () => client.call(checkPath, about(''), Date.now() + 4_000);
    const earlier = ask();
    await waitFor(() => calls.length === 1);
    const later = ask();
    (await waitFor(() => calls[1]))(true);
    await later;
    calls[0]?.(false);
    expect([await earlier, await later, await ask()]).toEqual([serving, serving, serving]);
  });

  it.each(['node.stop', 'tryShutdown'])(
    'drains, hands over, ends its watches and finishes its calls at %s',
    async (how) => {
      await using one = await member();
      const { server, held } = prices();
      using direct = clientOf(await bind(server));
      const duringHandOver: unknown[] = [];
      await one.registry.serve('prices', server, {
        handOver: async () => {
          duringHandOver.push(one.registry.resolve('prices'), await direct.call(checkPath));
        },
      });
      await one.registry.waitFor('prices');
      const scheme = `serving-${how.length}`;
      registerResolver(one.registry, { scheme });
      using named = clientOf(`${scheme}:///prices`);
      const running = named.call('/shop.Prices/Get');
      const watch = direct.watch('prices');
      await waitFor(() => held.length === 1 && watch.statuses.length === 1);
      const stopping =
        how === 'node.stop' ? one.node.stop() : promisify(server.tryShutdown.bind(server))();
      await watch.ended;
      held[0]?.(null, Buffer.of(3));
      expect(await running).toBe('03');
      await stopping;
      expect(duringHandOver).toEqual([[], notServing]);
      expect(watch.statuses).toEqual([serving, notServing]);
      expect([one.registry.registrations.size, one.warnings]).toEqual([0, []]);
    },
  );

  it('cuts off a call at the deadline, and says so', async () => {
    await using one = await member();
    const { server, held } = prices();
    using client = clientOf(await bind(server));
    const served = await one.registry.serve('prices', server);
    const running = client.call('/shop.Prices/Get');
    await waitFor(() => held.length === 1);
    await served.stop({ timeoutMs: 500 });
    expect(await running).toMatch(/CANCELLED|UNAVAILABLE/);
    expect(one.warnings).toContainEqual(expect.stringContaining('cut off: 1'));
  });

  it('is deregistered at forceShutdown', async () => {
    await using one = await member();
    const { server } = prices();
    await bind(server);
    await one.registry.serve('prices', server);
    server.forceShutdown();
    await waitFor(() => one.registry.registrations.size === 0);
    expect(one.warnings).toEqual([]);
  });

  it('stays healthy for its other services when one stops', async () => {
    await using one = await member();
    const { server } = prices();
    using client = clientOf(await bind(server));
    const check = (name: string) => client.call(checkPath, about(name));
    let answers: unknown[] = [];
    const handOver = async () => (answers = await Promise.all(['', 'a', 'b'].map(check)));
    const first = await one.registry.serve('a', server, { handOver });
    await one.registry.serve('b', server);
    await first.stop();
    expect([answers, await check('')]).toEqual([[serving, notServing, serving], serving]);
  });

  it("leaves the application's own health service alone, and can do without one", async () => {
    await using one = await member();
    const [own, none] = [prices().server, prices().server];
    const answer = (_: unknown, done: sendUnaryData<Buffer>) => done(null, Buffer.of(7));
    own.register(checkPath, answer, bytes, bytes, 'unary');
    using ofOwn = clientOf(await bind(own));
    using ofNone = clientOf(await bind(none));
    await one.registry.serve('own', own);
    await one.registry.serve('none', none, { healthPath: false });
    const answers = [await ofOwn.call(checkPath), await ofNone.call(checkPath)];
    expect(answers).toEqual(['07', 'UNIMPLEMENTED']);
  });

  it('needs the option port if grpc-js hides its listeners', async () => {
    await using one = await member();
    const { server } = prices();
    const port = await bind(server);
    const methods = [
      'bindAsync',
      'tryShutdown',
      'forceShutdown',
      'register',
      'unregister',
    ] as const;
    const hiding = Object.fromEntries(methods.map((name) => [name, server[name].bind(server)]));
    await expect(one.registry.serve('prices', hiding as never)).rejects.toThrow('Option port');
    const served = await one.registry.serve('prices', hiding as never, { port });
    using client = clientOf(port);
    expect(await client.call(checkPath)).toBe(serving);
    await served.stop();
    expect(await client.call(checkPath)).toBe('UNAVAILABLE');
  });

  it.each([{ healthPath: '/up' }, { deadlines: true }])('is refused with %j', async (options) => {
    await using one = await member();
    await expect(one.registry.serve('prices', prices().server, options)).rejects.toMatchObject({
      code: 'ERR_OPTION',
      details: { option: Object.keys(options)[0] },
    });
  });
});
