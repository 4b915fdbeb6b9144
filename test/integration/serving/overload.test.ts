/** A server that gets more requests than it can answer stays in service, unless it is really unwell. */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { Client, credentials } from '@grpc/grpc-js';
import { profiles } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { Agent, request } from 'undici';
import { afterAll, describe, expect, it } from 'vitest';

import { Child } from '../../support/child.ts';
import { Crew } from '../../support/crew.ts';
import { freePort } from '../../support/ports.ts';
import { waitFor } from '../../support/wait-for.ts';
import { at, embed } from '../node/embedded.ts';

const program = fileURLToPath(new URL('busy-program.mjs', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'folkmoot-busy-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** With this timing, a queue of 2 s is enough to fail both built-in checks. */
const hasty = {
  check: { intervalMs: 200, timeoutMs: 700, fall: 2 },
  eventLoopCheck: { intervalMs: 100, eventLoop: { warningMs: 1_000, criticalMs: 1_000 } },
};

async function cluster() {
  const crew = new Crew();
  const caller = crew.add(await embed('caller', { profile: profiles.lan }));
  const registry = await createRegistry(caller);
  const start = (name: string, setting: object = {}, more: object = {}): Child => {
    const options = { name, bind: '127.0.0.1:0', seeds: [at(caller)], logger: false, ...more };
    const args = [program, JSON.stringify({ options, ...setting })];
    return crew.add(new Child({ command: process.execPath, args }));
  };
  /** Waits for the servers, and then collects every status that they have. */
  const follow = async (min: number) => {
    const instances = await registry.waitFor('web', { min, healthy: 'passing' });
    const statuses = new Set<string>();
    registry.watch('web', { healthy: false }).subscribe((changes) => {
      for (const { status } of changes.instances) statuses.add(status);
    });
    return { statuses, origins: instances.map(({ port }) => `http://127.0.0.1:${port}`) };
  };
  const dispatcher = new Agent();
  crew.add({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
  const send = (url: string) => request(url, { dispatcher }).then(({ body }) => body.dump());
  return {
    registry,
    start,
    follow,
    send,
    [Symbol.asyncDispose]: () => crew[Symbol.asyncDispose](),
  };
}

const times = (count: number, send: () => Promise<unknown>) =>
  Promise.all(Array.from({ length: count }, send));

describe.concurrent('a busy server', () => {
  it.each([
    ['a request', {}],
    ['a function', { healthPath: false }],
  ])('that is checked by %s stays passing, until it says that it is not well', async (_, more) => {
    await using all = await cluster();
    all.start('web', { serving: { ...hasty, ...more } });
    const { statuses, origins } = await all.follow(1);
    // The second rush finds open connections, so that one turn of the event loop reads all of its requests.
    for (const _rush of [1, 2]) await times(45, () => all.send(`${origins[0]}/`));
    expect(statuses).toEqual(new Set(['passing']));
    await all.send(`${origins[0]}/sick`);
    await waitFor(
      () => times(4, () => all.send(`${origins[0]}/`)).then(() => statuses.has('critical')),
      {
        everyMs: 1,
      },
    );
  });

  it('that reads many gRPC calls at once stays passing', async () => {
    await using all = await cluster();
    all.start('web', { serving: hasty, isGrpc: true });
    const { statuses, origins } = await all.follow(1);
    const { host } = new URL(origins[0] as string);
    const client = new Client(host, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
    const bytes = (value: Buffer): Buffer => value;
    const call = () =>
      new Promise((resolve) => {
        client.makeUnaryRequest('/shop.Prices/Get', bytes, bytes, Buffer.of(1), resolve);
      });
    const errors = await times(60, call);
    client.close();
    expect([new Set(errors), statuses]).toEqual([new Set([null]), new Set(['passing'])]);
  });

  it(
    'that shares the node of another process stays passing, until it hangs',
    { tags: 'long' },
    async () => {
      await using all = await cluster();
      const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
      const shared = { bind, sharedSocket: join(folder, 'node.sock') };
      const primary = all.start('box', { isSecondary: false }, shared);
      await waitFor(() => primary.lines.includes('is the primary'));
      all.start('box', { serving: hasty }, shared);
      const { statuses, origins } = await all.follow(1);
      for (const _rush of [1, 2]) await times(45, () => all.send(`${origins[0]}/`));
      expect(statuses).toEqual(new Set(['passing']));
      all.send(`${origins[0]}/hang`).catch(() => undefined);
      await waitFor(() => statuses.has('critical'));
    },
  );
});

it('a server without a health route recovers although a call of health never ends', async () => {
  await using all = await cluster();
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  let isStuck = false;
  const health = () => !isStuck || new Promise<boolean>(() => undefined);
  await all.registry.serve('web', server, { health, check: { intervalMs: 200 } });
  await all.registry.waitFor('web');
  isStuck = true;
  await waitFor(() => all.registry.resolve('web').length === 0);
  isStuck = false;
  await waitFor(() => all.registry.resolve('web').length === 1);
});

/** Starts three servers and a client for them. Each server has answered once, so none is still starting. */
async function service(crew: Crew, calledBy: 'name' | 'list') {
  const all = crew.add(await cluster());
  for (const name of ['a', 'b', 'c']) all.start(name);
  const { statuses, origins } = await all.follow(3);
  const dispatcher = calledBy === 'name' ? registryDispatcher(all.registry) : new Agent();
  crew.add({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
  const urls = origins.map((url) => (calledBy === 'name' ? 'http://web.service.folkmoot' : url));
  const isAnswered = (url: string): Promise<boolean> =>
    request(url, { dispatcher, signal: AbortSignal.timeout(10_000) })
      .then(({ body }) => body.dump())
      .then(
        () => true,
        () => false,
      );
  for (const url of urls) expect(await isAnswered(url)).toBe(true);
  const calls: Promise<boolean>[] = [];
  return {
    statuses,
    call: () => calls.push(isAnswered(urls[calls.length % urls.length] as string)),
    answered: async () => (await Promise.all(calls)).filter(Boolean).length,
  };
}

it(
  'three overloaded servers answer as many requests by name as by a fixed list',
  { tags: 'long', timeout: 180_000 },
  async () => {
    await using crew = new Crew();
    const byName = await service(crew, 'name');
    const byList = await service(crew, 'list');
    // One loop sends to both, because a short stall at the start of a rush costs a few percent of its answers.
    const began = performance.now();
    // 75 requests a second for 30 s, then 30 a second for 15 s. The servers can answer 60.
    for (let sent = 0; sent < 2_700; sent += 1) {
      const dueMs = sent < 2_250 ? sent / 0.075 : 30_000 + (sent - 2_250) / 0.03;
      if (began + dueMs > performance.now()) await pause(began + dueMs - performance.now());
      byName.call();
      byList.call();
    }
    const [answered, baseline] = await Promise.all([byName.answered(), byList.answered()]);
    expect(byName.statuses).toEqual(new Set(['passing']));
    expect(answered).toBeGreaterThan(0.97 * baseline);
  },
);
