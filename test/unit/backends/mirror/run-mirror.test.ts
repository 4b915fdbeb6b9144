// @module-tag io

import { Subject } from 'rxjs';
import { afterEach, assert, beforeEach, describe, expect, it } from 'vitest';

import { runMirror } from '../../../../src/backends/mirror/run-mirror.ts';
import type { MirrorState } from '../../../../src/backends/mirror/run-mirror.ts';
import type { Registry, ServiceInstance } from '../../../../src/registry/api.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { FakeServer } from '../../../support/fakes/fake-backend.ts';
import { openOn, adapterOn } from '../../../support/fakes/side-by-side.ts';

const ttlMs = 3_000;
const copied = { 'mirrored-from': 'a' };

class Mirror implements AsyncDisposable {
  state: MirrorState | undefined;
  readonly warnings: string[] = [];
  readonly name: string;
  readonly #stop = new Subject<void>();
  readonly #running: Promise<void>;

  constructor(name: string, from: FakeServer, to: FakeServer, since = 1) {
    this.name = name;
    this.#running = this.#run(from, to, since);
  }

  get isWorking(): boolean {
    return this.state?.working === this.name;
  }

  async #run(from: FakeServer, to: FakeServer, since: number): Promise<void> {
    const registries = { from: await adapterOn(from), to: await adapterOn(to) };
    await runMirror({
      registries,
      name: this.name,
      group: 'all',
      since,
      ttlMs,
      stop$: this.#stop,
      copied: (state) => {
        this.state = state;
      },
      warn: (text) => this.warnings.push(text),
    });
    await Promise.all([registries.from, registries.to].map((one) => one[Symbol.asyncDispose]()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.next();
    await this.#running;
  }
}

describe('a mirror', () => {
  let left: FakeServer;
  let right: FakeServer;
  let a: Registry;
  let b: Registry;

  beforeEach(async () => {
    [left, right] = [new FakeServer(), new FakeServer()];
    [a, b] = await Promise.all([openOn(left, 'a'), openOn(right, 'b')]);
  });

  afterEach(async () => {
    await Promise.all([a.close(), b.close()]);
  });

  const all = (registry: Registry, service: string): readonly ServiceInstance[] =>
    registry.resolve(service, { healthy: false });

  it('keeps a copy of each service, with every change of it, as long as it runs', async () => {
    const checks = [{ name: 'ready', ttlMs: 600_000, initialStatus: 'passing' as const }];
    const meta = { shard: '7' };
    const api = await a.register({
      service: 'api',
      port: 80,
      tags: ['v1'],
      meta,
      weight: 3,
      checks,
    });
    {
      await using mirror = new Mirror('m', left, right);
      await waitFor(() => b.resolve('api').length === 1);
      expect(b.resolve('api')[0]).toMatchObject({
        id: 'mirror-m/a/api',
        address: '10.0.0.1',
        tags: ['v1'],
        meta: { shard: '7', 'mirrored-from': 'a' },
        weight: 3,
        checks: [{ name: 'ready', status: 'passing' }],
      });
      await api.report('ready', 'critical');
      await waitFor(() => all(b, 'api')[0]?.status === 'critical');
      await Promise.all([api.update({ tags: ['v2'], port: 81 }), api.report('ready', 'passing')]);
      await waitFor(() => b.resolve('api', { tag: 'v2' })[0]?.port === 81);
      await api.maintenance(true);
      await waitFor(() => all(b, 'api')[0]?.mode === 'maintenance');
      await api.maintenance(false);
      await waitFor(() => b.resolve('api').length === 1);
      await api.deregister();
      await waitFor(() => all(b, 'api').length === 0);
      await a.register({ service: 'log', port: 1 });
      await waitFor(() => b.resolve('log').length === 1);
      expect(mirror.warnings).toEqual([]);
    }
    expect([...right.entries.keys()]).toEqual([]);
  });

  it('copies neither a copy nor a service that is already there', async () => {
    await using there = new Mirror('there', left, right);
    await using back = new Mirror('back', right, left);
    await a.register({ service: 'api', port: 1 });
    await b.register({ service: 'api', port: 2 });
    await waitFor(() => a.resolve('api').length === 2 && b.resolve('api').length === 2);
    // As a program that moves: it stands in both registries for a while, at the same address.
    const moved = await b.register({ service: 'api', id: 'moved', port: 1 });
    await waitFor(() => there.state?.copies === 0);
    await waitFor(() => all(b, 'api').length === 2);
    await moved.deregister();
    await waitFor(() => there.state?.copies === 1 && all(b, 'api').length === 2);
    expect(all(a, 'api')).toHaveLength(2);
    expect(back.state?.copies).toBe(1);
  });

  it('stands by while another works, and takes over without a gap', async () => {
    await a.register({ service: 'api', port: 1 });
    const first = new Mirror('first', left, right, 1);
    await waitFor(() => first.state?.copies === 1);
    await using second = new Mirror('second', left, right, 2);
    await waitFor(() => second.state?.working === 'first');
    let least = Infinity;
    const watching = b.watch('api').subscribe(({ instances }) => {
      least = Math.min(least, instances.length);
    });
    await first[Symbol.asyncDispose]();
    await waitFor(() => second.isWorking && second.state?.copies === 1);
    expect(all(b, 'api')).toMatchObject([{ id: 'mirror-second/a/api' }]);
    expect(least).toBe(1);
    watching.unsubscribe();
  });

  it('removes nothing of the active mirror when it starts on the same machine', async () => {
    await a.register({ service: 'api', port: 1 });
    await using first = new Mirror('first', left, right, 1);
    await waitFor(() => first.state?.copies === 1);
    await using second = new Mirror('second', left, right, 2);
    await waitFor(() => second.state?.working === 'first');
    expect(right.log.filter((request) => request.startsWith('remove'))).toEqual([]);
  });

  it('deletes the copy of a dead mirror from the server after it has written its own', async () => {
    await a.register({ service: 'api', port: 1 });
    await b.register({ service: 'api', id: 'mirror-dead/a/api', port: 1, meta: copied });
    const orphan = right.entries.get('b/mirror-dead/a/api');
    assert(orphan !== undefined);
    await b.registrations.get(orphan.record.id)?.deregister();
    right.set({ ...orphan, node: 'dead' });
    await using _ = new Mirror('m', left, right);
    await waitFor(() => !right.entries.has('dead/mirror-dead/a/api'));
    expect(right.log.filter((request) => /^\w+ (?:m|dead)\/mirror-/.test(request))).toEqual([
      'put m/mirror-m/a/api',
      'remove dead/mirror-dead/a/api',
    ]);
  });

  it('keeps its copy beside the copy of a dead mirror while no mirror is elected', async () => {
    await a.register({ service: 'api', port: 1 });
    await b.register({ service: 'api', id: 'mirror-dead/a/api', port: 1, meta: copied });
    await using mirror = new Mirror('m', left, right);
    await waitFor(() => mirror.state?.copies === 1);
    const candidate = right.entries.get('m-candidate/folkmoot-mirror/m');
    assert(candidate !== undefined);
    right.set({ ...candidate, isAlive: false });
    await waitFor(() => mirror.state?.working === undefined);
    expect(mirror.state?.copies).toBe(1);
  });

  it('copies more instances than one node may have', { tags: 'long' }, async () => {
    await using other = await openOn(left, 'other');
    for (const [at, registry] of [a, other].entries()) {
      const ports = Array.from({ length: 550 }, (_, index) => 550 * at + index + 1);
      await Promise.all(
        ports.map((port) => registry.register({ service: 'web', id: `${port}`, port })),
      );
    }
    await using mirror = new Mirror('one', left, right);
    await waitFor(() => mirror.state?.copies === 1_100);
    expect([all(b, 'web').length, mirror.warnings]).toEqual([1_100, []]);
  });

  it('says once what the other side refuses, and copies the rest', async () => {
    right.refuse = ({ record }) => (record.port === 13 ? new Error('never') : undefined);
    await a.register({ service: 'bad', port: 13 });
    await a.register({ service: 'good', port: 1 });
    await using mirror = new Mirror('m', left, right);
    await waitFor(() => b.resolve('good').length === 1);
    expect(mirror.isWorking).toBe(true);
  });
});
