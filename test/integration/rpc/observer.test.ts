/** An observer sees what a member sees, without being a member. */

import type { NodeOptions } from 'folkmoot';
import { createObserver } from 'folkmoot/observer';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { connectRpc, RpcServer, serveRpc } from 'folkmoot/rpc';
import { backendOf } from '../../support/fakes/rpc-backend.ts';
import { describe, expect, it } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { TcpGate } from '../../support/network/tcp-gate.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const ip = '127.0.0.1';
const authKey = 'secret';

describe.concurrent('an observer', () => {
  it('has the members, events and services of its member', async () => {
    await using a = await member('a', { tags: { role: 'seed' } });
    await a.registry.register('web', { port: 1, meta: { shard: '7' } });
    await using observer = await createObserver({ address: a.address, authKey });
    expect([...observer.members]).toEqual([...a.node.members]);
    expect(observer.registry.resolve('web')).toEqual(a.registry.resolve('web'));

    const [seen, expected]: [unknown[], unknown[]] = [[], []];
    observer.member$.subscribe((event) => seen.push(event));
    a.node.member$.subscribe((event) => expected.push(event));
    await using b = await member('b');
    await b.node.join([at(a.node)]);
    await b.node.setTags({ role: 'db' });
    const run = () => ({ status: 'passing', output: 'fine' }) as const;
    await b.registry.register('db', { port: 2, checks: [{ run }] });
    await observer.registry.waitFor('db');
    expect(await observer.registry.outputs({ node: 'b', id: 'db' })).toMatchObject([
      { output: 'fine' },
    ]);
    await b.node.leave();
    await waitFor(() => observer.members.get('b')?.status === 'left');
    expect(seen).toHaveLength(3);
    expect(seen).toEqual(expected);
    expect(observer.registry.resolve('db', { healthy: false })).toEqual([]);
    expect([...a.node.members.keys()]).toEqual(['a', 'b']);
  });

  it('chooses instances by their metadata', async () => {
    await using a = await member('a');
    await a.registry.register('web', { id: 'old', meta: { version: '1' } });
    const next = await a.registry.register('web', { id: 'next', meta: { version: '1' } });
    await using observer = await createObserver({ address: a.address, authKey });
    const found = observer.registry.waitFor('web', {
      where: ({ meta }) => meta['version'] === '2',
    });
    await next.update({ meta: { version: '2' } });
    expect(await found).toMatchObject([{ id: 'next' }]);
  });

  it('follows each instance until it is gone, or the observer is closed', async () => {
    await using a = await member('a');
    const first = await a.registry.register('log', { id: 'first', port: 1 });
    await using observer = await createObserver({ address: a.address, authKey });
    await observer.registry.ready();
    const signals = new Map<string, AbortSignal>();
    observer.registry.follow('log', ({ id }, signal) => {
      signals.set(id, signal);
    });
    await a.registry.register('log', { id: 'second', port: 2 });
    await waitFor(() => signals.size === 2);
    await first.deregister();
    await waitFor(() => signals.get('first')?.aborted);
    expect(signals.get('second')?.aborted).toBe(false);
    await observer.close();
    expect(signals.get('second')?.aborted).toBe(true);
  });

  it('keeps its view while no member answers, and catches up at the next one', async () => {
    await using a = await member('a');
    await using b = await member('b');
    await b.node.join([at(a.node)]);
    const web = await b.registry.register('web', { port: 1 });
    await using first = await TcpGate.inFrontOf(a.port);
    await using second = await TcpGate.inFrontOf(b.port);
    await second.shut();
    const address = [second, first].map(({ port }) => `${ip}:${port}`);
    await using observer = await createObserver({ address, authKey, logger: false });
    await observer.registry.waitFor('web');
    const seen: unknown[] = [];
    observer.source$.subscribe((name) => seen.push(name));
    observer.member$.subscribe(({ kind }) => seen.push(kind));
    await first.shut();
    await web.deregister();
    await b.node.setTags({ role: 'new' });
    expect(observer.registry.resolve('web')).toHaveLength(1);
    await second.open();
    await waitFor(() => seen.includes('b'));
    expect(seen).toEqual(['a', undefined, 'member-update', 'b']);
    expect(observer.registry.resolve('web')).toEqual([]);
  });

  it('does not go back to the older state of a member that lags', async () => {
    await using a = await member('a');
    await a.registry.register('db', { port: 1 });
    await using client = await connectRpc({ address: a.address, authKey });
    const older = await client.ask('folkmoot-observe', null);
    await a.registry.register('web', { port: 2 });
    // It answers once with that state, and then has no news.
    const ask = async (cursor: unknown) => (cursor === null ? older : a.node.closed);
    const extensions = new Map([['folkmoot-observe', { ask }]] as const);
    const lagging = await serveRpc(a.node, { listen: `${ip}:0`, authKey, extensions });
    await using gate = await TcpGate.inFrontOf(a.port);
    const address = [gate, lagging.address].map(({ port }) => `${ip}:${port}`);
    await using observer = await createObserver({ address, authKey, logger: false });
    const sources: unknown[] = [];
    observer.source$.subscribe((name) => sources.push(name));
    await gate.shut();
    await waitFor(() => sources.length === 3);
    expect(observer.registry.resolve('web')).toHaveLength(1);
  });

  it('misses nothing when the journal of its member is too short, even with fifty observers', async () => {
    await using a = await member('a', { journalEntriesMax: 1 });
    const observers = await Promise.all(
      Array.from({ length: 50 }, () => createObserver({ address: a.address, authKey })),
    );
    expect((await a.node.stats()).packetsSent).toBe(0);
    await using b = await member('b');
    await b.registry.register('web', { port: 1 });
    await b.node.join([at(a.node)]);
    for (const observer of observers) {
      expect(await observer.registry.waitFor('web')).toMatchObject([{ node: 'b' }]);
      await observer.close();
    }
  });

  it('explains why it refuses an unsupported call', async () => {
    await using a = await member('a');
    const { address } = a;
    const port = await freePort(ip);
    const elsewhere = { address: `${ip}:${port}` };
    await expect(createObserver(elsewhere)).rejects.toMatchObject({ code: 'ERR_RPC_CONNECTION' });
    await using asSerf = new RpcServer(backendOf(a.node), {
      listen: { ip, port },
      authKey: '',
    });
    await asSerf.open();
    await expect(createObserver(elsewhere)).rejects.toThrow('serves no observers');
    await expect(createObserver({ address, authKey: 'wrong' })).rejects.toMatchObject({
      code: 'ERR_RPC',
    });
    await expect(createObserver({ address: [] })).rejects.toMatchObject({ code: 'ERR_OPTION' });
    const observer = await createObserver({ address, authKey });
    await expect(
      (observer.registry as unknown as Registry).register('web', { port: 1 }),
    ).rejects.toThrow('only finds services');
    await Promise.all([
      expect(observer.registry.waitFor('web')).rejects.toThrow('observer is closed'),
      observer.close(),
    ]);
  });
});

async function member(name: string, options: NodeOptions = {}) {
  const node = await embed(name, { profile: 'lan', runtime: 'inline', ...options });
  const registry = await createRegistry(node);
  const port = await freePort(ip);
  const address = `${ip}:${port}`;
  await serveRpc(node, { listen: address, authKey });
  return { node, registry, port, address, [Symbol.asyncDispose]: () => node.shutdown() };
}
