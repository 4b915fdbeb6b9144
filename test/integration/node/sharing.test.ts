/** Several processes as one member. Each has the full API, and other members do not notice when a process ends. */
// @module-tag long

import { once } from 'node:events';
import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { profiles } from 'folkmoot';
import type { FolkmootNode, NodeOptions } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { Resources } from '../../support/processes/resources.ts';
import { freePort } from '../../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed, heard } from '../../support/nodes/embedded.ts';
import { listening } from '../../support/snapshot/snapshot-place.ts';

const program = fileURLToPath(new URL('sharing-program.mjs', import.meta.url));

/**
 * For tests that leave the node without a primary for a while. On a busy machine, that gap must not count as a failure.
 */
const patient = { profile: { ...profiles.lan, suspicionMult: 30 } };

describe.concurrent('processes that share a node', () => {
  it('are one member, which outlives each of them, and lose only their own services', async () => {
    await using host = await startHost();
    const { outside, registry, offering } = host;
    const events = heard(outside);
    const removed: unknown[] = [];
    registry
      .watch('web')
      .subscribe((set) => removed.push(...set.removed.map(({ meta }) => Number(meta['pid']))));
    const children: Child[] = [];
    for (const count of [1, 2, 3, 4]) {
      children.push(host.spawn());
      await offering(count);
    }
    const [first, second, third, last] = children as [Child, Child, Child, Child];
    // The outside member can learn of a service before the other processes do. A takeover would then briefly lose it.
    await waitFor(() => children.every(({ lines }) => lines.includes('sees 4')));
    await first.kill();
    await offering(3);
    await third.kill();
    await offering(2);
    second.signal('SIGTERM');
    await second.ended;
    expect(await offering(1)).toEqual([last.process.pid]);
    expect(removed).toEqual([first, third, second].map((child) => child.process.pid));
    expect(events).toEqual(['member-join host']);
    last.signal('SIGTERM');
    await last.ended;
    expect(events).toEqual(['member-join host', 'member-leave host']);
    expect([second.process.exitCode, last.process.exitCode]).toEqual([0, 0]);
  });

  // Five processes start here at once, which leaves no CPU time for other tests.
  it(
    'start at once as workers of a cluster, with one thread, and leave at once',
    { concurrent: false },
    async () => {
      await using host = await startHost();
      const events = heard(host.outside);
      const primary = host.spawn(4);
      const pids = await host.offering(4);
      expect(primary.lines.filter((line) => line === 'starts a thread')).toHaveLength(1);
      for (const pid of pids) process.kill(pid, 'SIGTERM');
      await primary.ended;
      expect(events).toEqual(['member-join host', 'member-leave host']);
    },
  );

  it('wait for a process that is starting the node, and start it when that process is killed', async () => {
    await using host = await startHost();
    // It has got as far as the gossip port, and reports each process that finds it there.
    const script = `const [port, path] = process.argv.slice(1);
      dgram.createSocket('udp4').bind(Number(port), '127.0.0.1', () => {
        net.createServer(() => console.log('found')).listen(path, () => console.log('starting'));
      });`;
    const args = ['-e', script, host.port, `${host.sharedSocket}.start`];
    await using slow = new Child({ command: process.execPath, args });
    await waitFor(() => slow.lines.includes('starting'));
    const starting = host.share();
    await Promise.race([starting, waitFor(() => slow.lines.length > 10)]);
    await slow.kill();
    expect((await starting).state).toBe('alive');
  });

  it("leave a takeover to those that have the node's members and keys, and not to one that has just started", async () => {
    const [key, nextKey] = [1, 2].map((byte) => Buffer.alloc(16, byte).toString('base64')) as [
      string,
      string,
    ];
    await using host = await startHost({ ...patient, encryptKey: key });
    const events = heard(host.outside);
    const primary = await host.share();
    const next = host.spawn();
    await host.offering(1);
    await primary.keys.install(nextKey);
    await primary.keys.use(nextKey, { configured: true });
    await primary.keys.remove(key, { configured: true });
    next.signal('SIGSTOP');
    await primary.shutdown();
    const starting = host.share();
    // Starting another node takes as long as the new process would need to bind the port, if it did not wait for the
    // takeover.
    await (await embed('unrelated')).shutdown();
    next.signal('SIGCONT');
    const node = await starting;
    expect([...node.members.keys()].sort()).toEqual(['host', 'outside']);
    await (await createRegistry(node)).register('mine', { port: 1 });
    await host.registry.waitFor('mine');
    expect(await host.offering(1)).toEqual([next.process.pid]);
    expect(events).toEqual(['member-join host']);
  });

  it('get the current keys and tags from another when the one that takes over has missed their change', async () => {
    const [key, nextKey] = [1, 2].map((byte) => Buffer.alloc(16, byte).toString('base64')) as [
      string,
      string,
    ];
    await using host = await startHost({ ...patient, encryptKey: key });
    const [first, second] = [await host.share(), await host.share()];
    const behind = host.spawn();
    await host.offering(1);
    behind.signal('SIGSTOP');
    await first.shutdown();
    const current = host.spawn();
    await waitFor(() =>
      host.registry.resolve('web').some(({ meta }) => meta['pid'] === `${current.process.pid}`),
    );
    await second.keys.install(nextKey);
    await second.keys.use(nextKey, { configured: true });
    await second.keys.remove(key, { configured: true });
    await second.setTags({ zone: 'b' });
    current.signal('SIGSTOP');
    await second.shutdown();
    behind.signal('SIGCONT');
    // It is admitted once `behind` has taken over.
    const node = await host.share();
    current.signal('SIGCONT');
    await (await createRegistry(node)).register('mine', { port: 1 });
    await waitFor(() => host.registry.resolve('mine').length === 1);
    expect([...(await host.outside.keys.list()).keys]).toEqual([[nextKey, 2]]);
    await waitFor(() => node.local.tags.get('zone') === 'b');
    await waitFor(() => host.outside.members.get('host')?.tags.get('zone') === 'b');
  });

  it('keep the latest tags when the one that takes over was blocked while they changed', async () => {
    await using host = await startHost(patient);
    const primary = await host.share();
    const next = host.spawn();
    await host.offering(1);
    next.signal('SIGSTOP');
    // The engine sends a blocked process only a few batches.
    for (let count = 1; count <= 10; count += 1) await primary.setTags({ count: `${count}` });
    await primary.shutdown();
    next.signal('SIGCONT');
    const node = await host.share();
    expect(node.local.tags.get('count')).toBe('10');
  });

  it('keep the services that were registered while the one that takes over was blocked', async () => {
    await using host = await startHost(patient);
    const primary = await host.share();
    const next = host.spawn();
    await host.offering(1);
    const last = await host.share();
    const registry = await createRegistry(last);
    next.signal('SIGSTOP');
    for (const port of [1, 2, 3, 4]) await registry.register('late', { id: `${port}`, port });
    await host.registry.waitFor('late', { min: 4 });
    const removed: unknown[] = [];
    host.registry.watch('late').subscribe((change) => removed.push(...change.removed));
    await primary.shutdown();
    next.signal('SIGCONT');
    await waitFor(async () => (await last.stats()).restarts === 1 && last.state === 'alive');
    await registry.register('after', { port: 1 });
    await host.registry.waitFor('after');
    expect(removed).toEqual([]);
  });

  it('take over unnoticed, even after they were paused for the whole time that another was the primary', async () => {
    await using host = await startHost(patient);
    const events = heard(host.outside);
    const [first, second] = [await host.share(), await host.share()];
    const registry = await createRegistry(second);
    const last = host.spawn();
    await host.offering(1);
    last.signal('SIGSTOP');
    await first.shutdown();
    await registry.register('brief', { port: 1 });
    await host.registry.waitFor('brief');
    await second.shutdown();
    last.signal('SIGCONT');
    await waitFor(() => host.registry.resolve('brief').length === 0);
    expect(await host.offering(1)).toEqual([last.process.pid]);
    expect(events).toEqual(['member-join host']);
  });

  it('go on, admit others and take over when their sockets and folder are removed, and leave no socket', async () => {
    await using host = await startHost(patient);
    const events = heard(host.outside);
    const folder = dirname(host.sharedSocket);
    const [first, second] = [await host.share(), await host.share()];
    await first.join([at(host.outside)]);
    await rm(folder, { recursive: true, maxRetries: 3 });
    const third = await host.share();
    expect(third.members.size).toBe(2);
    await rm(folder, { recursive: true, maxRetries: 3 });
    await first.shutdown();
    await waitFor(async () => (await third.stats()).restarts === 1 && third.state === 'alive');
    await second.stop();
    await third.stop();
    await waitFor(() => events.length === 2);
    expect(events).toEqual(['member-join host', 'member-leave host']);
    expect((await readdir(folder)).filter((name) => name.startsWith('node.sock'))).toEqual([]);
  });

  it('ask their seeds only in the process that runs the protocol, once they are ready', async () => {
    await using host = await startHost();
    const asked = { first: 0, second: 0 };
    const share = (name: keyof typeof asked) => {
      const seed = () => {
        asked[name] += 1;
        return [at(host.outside)];
      };
      return host.share({ seeds: [seed], seedIntervalMs: 50 });
    };
    const [first, second] = [await share('first'), await share('second')];
    await second.ready();
    const before = { ...asked };
    await waitFor(() => asked.first > before.first + 5);
    expect(asked.second).toBe(before.second);
    await first.stop();
    await waitFor(() => asked.second > before.second);
  });

  it('keep working and take over while other main threads are blocked, whose checks then warn', async () => {
    await using host = await startHost();
    const primary = host.spawn();
    await host.offering(1);
    const next = host.spawn();
    await host.offering(2);
    const node = await host.share();
    const registry = await createRegistry(node);
    for (const child of [primary, next]) child.signal('SIGUSR2');
    await waitFor(
      () => registry.resolve('web').filter(({ status }) => status === 'warning').length === 2,
    );
    await registry.register('mine', { port: 1 });
    await primary.kill();
    await host.offering(0);
    expect(host.registry.resolve('mine')).toHaveLength(1);
  });

  it('each hear events, ask and answer queries, and run their own checks', async () => {
    await using host = await startHost();
    const [a, b] = [await host.share(), await host.share()];
    await b.join([at(host.outside)]);
    const events = Promise.all([a, b].map(({ event$ }) => firstValueFrom(event$)));
    await host.outside.emit('deploy');
    expect(await events).toMatchObject([{ name: 'deploy' }, { name: 'deploy' }]);

    host.outside.answer('echo', (payload) => payload);
    b.answer('who', () => 'b');
    const answers = [
      firstAnswer(a, 'echo', 'A'),
      firstAnswer(b, 'echo', 'B'),
      firstAnswer(host.outside, 'who', ''),
    ];
    expect(await Promise.all(answers)).toEqual(['A', 'B', 'b']);

    const [ofA, ofB] = [await createRegistry(a), await createRegistry(b)];
    await ofA.register('db', { port: 1, checks: [{ run: () => false }] });
    const run = () => ({ status: 'passing', output: 'of b' }) as const;
    const db = await ofB.register('db', { port: 2, checks: [{ run }] });
    await db.update({ port: 3, tags: ['new'] });
    for (const registry of [ofA, ofB, host.registry]) {
      await registry.waitFor('db', { tag: 'new' });
      expect(registry.resolve('db')).toMatchObject([{ id: db.id, port: 3 }]);
      expect(await registry.outputs({ node: 'host', id: db.id })).toMatchObject([
        { output: 'of b' },
      ]);
    }
  });

  it('keep keys, tags and services when one without a registry takes over', async () => {
    const [key, nextKey] = [Buffer.alloc(16, 1), Buffer.alloc(16, 2)];
    await using host = await startHost({ encryptKey: key });
    const a = await host.share();
    await a.join([at(host.outside)]);
    await a.keys.install(nextKey);
    await a.keys.use(nextKey, { configured: true });
    await a.keys.remove(key, { configured: true });
    await host.share();
    const c = await host.share();
    await c.setTags({ role: 'web' });
    const registry = await createRegistry(c);
    const mine = await registry.register('mine', { port: 1 });
    const theirs = await host.registry.register('theirs', { port: 1 });
    await registry.waitFor('theirs');
    await a.shutdown();
    await theirs.deregister();
    await mine.update({ tags: ['after'] });
    await host.registry.waitFor('mine', { tag: 'after' });
    await waitFor(() => registry.resolve('theirs').length === 0);
    expect(host.outside.members.get('host')?.tags.get('role')).toBe('web');
  });

  it('are refused or warned when they differ, and strangers on the socket do no harm', async () => {
    await using host = await startHost();
    const node = await host.share({ tags: { version: '1' } });
    await createRegistry(node);
    expect((await stat(host.sharedSocket)).mode & 0o777).toBe(0o600);
    await once(connect(host.sharedSocket).end('GET / HTTP/1.1\r\n\r\n').resume(), 'close');
    // The length, and the MessagePack of a hello without any other field.
    const hello = Buffer.from('\0\0\0\x0C\x81\xA4kind\xA5hello', 'latin1');
    await once(connect(host.sharedSocket).end(hello).resume(), 'close');
    await expect(host.share({ name: 'other' })).rejects.toThrow(
      "has name 'host', and this process 'other'",
    );
    await expect(host.share({ encryptKey: Buffer.alloc(16) })).rejects.toThrow('encryption');
    const { notes, logger } = listening();
    const second = await host.share({ tags: { version: '2' }, logger });
    expect(notes.join()).toContain('call setTags');
    await expect(createRegistry(second, { limits: { recordBytesMax: 2_048 } })).rejects.toThrow(
      'other limits',
    );
    expect((await node.stats()).restarts).toBe(0);
  });

  it('warn of a path that leaves no room for the sockets of the processes', async () => {
    await using host = await startHost();
    const { notes, logger } = listening();
    await host.share({ sharedSocket: host.sharedSocket.padEnd(103, 'x'), logger });
    expect(notes.join()).toContain('shorten the path');
  });

  it('say why they cannot start', async () => {
    await using host = await startHost();
    await expect(host.share({ bind: at(host.outside) })).rejects.toMatchObject({
      code: 'ERR_BIND',
    });
    await expect(host.share({ bind: '127.0.0.1:0' })).rejects.toThrow('fixed port');
    await expect(host.share({ runtime: 'inline' })).rejects.toThrow('inline');
    await expect(host.share({ sharedSocket: 'x'.repeat(200) })).rejects.toThrow(
      'at most 103 bytes',
    );
    await expect(host.share({ sharedSocket: join(host.sharedSocket, 'below') })).rejects.toThrow(
      'folder that exists',
    );
    await writeFile(host.sharedSocket, 'precious');
    await expect(host.share()).rejects.toThrow('no socket of this user');
    expect(await readFile(host.sharedSocket, 'utf8')).toBe('precious');
  });
});

/** Creates the shared settings of one machine's processes, and a second member that watches them. */
async function startHost(given: NodeOptions = {}) {
  const resources = new Resources();
  const folder = makeFolder();
  const sharedSocket = join(folder, 'node.sock');
  const common = { profile: 'lan', ...given } as const;
  const port = `${await freePort('127.0.0.1')}`;
  const bind = `127.0.0.1:${port}`;
  const options = {
    ...common,
    name: 'host',
    bind,
    sharedSocket,
    snapshot: join(folder, 'snapshot'),
  };
  const start = async (name: string, more: NodeOptions) => {
    const node = await embed(name, more);
    resources.add({ [Symbol.asyncDispose]: () => node.shutdown() });
    return node;
  };
  const outside = await start('outside', common);
  const registry = await createRegistry(outside);
  return {
    outside,
    registry,
    port,
    sharedSocket,
    share: (more: NodeOptions = {}) => start('host', { ...options, ...more }),
    spawn: (workers = 0) => {
      const args = [program, JSON.stringify({ options, seed: at(outside), workers })];
      return resources.add(new Child({ command: process.execPath, args, ipc: true }));
    },
    /** Waits until the outside member sees `count` instances, and returns their process ids. */
    offering: (count: number) =>
      waitFor(() => {
        expect(registry.resolve('web')).toHaveLength(count);
        return registry.resolve('web').map(({ meta }) => Number(meta['pid']));
      }),
    [Symbol.asyncDispose]: async () => {
      await resources[Symbol.asyncDispose]();
      await removeFolder(folder);
    },
  };
}

async function firstAnswer(node: FolkmootNode, name: string, text: string): Promise<string> {
  for await (const { payload } of node.query(name, text, { timeoutMs: 20_000 })) {
    return Buffer.from(payload).toString();
  }
  return 'nobody answers';
}
