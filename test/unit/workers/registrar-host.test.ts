// @module-tag io

import { describe, expect, it } from 'vitest';

import type { RegistrarReply, RegistrarRequest } from '../../../src/checks/registrar-protocol.ts';
import type { Command } from '../../../src/core/input.ts';
import type { Note } from '../../../src/core/output.ts';
import { RegistrarHost } from '../../../src/workers/registrar-host.ts';
import type { CreateRegistrar } from '../../../src/workers/registrar-host.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { FakeRegistrar } from './fake-registrar.ts';

const outputsOf = (id: string): RegistrarRequest => ({ kind: 'outputs', id });

class Bench {
  readonly commands: { readonly id: number; readonly command: Command }[] = [];
  readonly told: string[] = [];
  readonly replies: { readonly id: number; readonly reply: RegistrarReply }[] = [];
  readonly notes: Note[] = [];
  registrar: FakeRegistrar | undefined;
  readonly host: RegistrarHost;

  constructor(create?: CreateRegistrar) {
    this.host = new RegistrarHost({
      command: (id, command) => this.commands.push({ id, command }),
      outbox: {
        checkDue: ({ run }) => this.told.push(`run ${run}`),
        expired: ({ id }) => this.told.push(`expired ${id}`),
        replied: (id, reply) => this.replies.push({ id, reply }),
      },
      note: (note) => this.notes.push(note),
      now: () => 5,
      create: create ?? (async (options) => (this.registrar = new FakeRegistrar(options))),
    });
  }

  /** A registrar that is there. */
  async loaded(): Promise<FakeRegistrar> {
    this.host.request(1, outputsOf('any'));
    await waitFor(() => this.replies.length > 0);
    if (this.registrar === undefined) throw new Error('it was not made');
    return this.registrar;
  }
}

describe('the host of the registrar', () => {
  it('loads no registrar until the first request', async () => {
    const bench = new Bench();
    expect(bench.host.outputs('api')).toBeNull();
    bench.host.ran({ run: 1, status: 'passing', output: '' });
    expect(bench.host.answered(-2, { ok: true, value: { kind: 'set-tags' } })).toBe(false);
    await bench.host.close();
    expect(bench.registrar).toBeUndefined();
  });

  it('is tried again after the registrar could not be loaded', async () => {
    let loads = 0;
    const bench = new Bench(async (options) => {
      loads += 1;
      if (loads === 1) throw new Error('no file descriptor is left');
      return new FakeRegistrar(options);
    });
    bench.host.request(1, outputsOf('api'));
    await waitFor(() => bench.replies.length === 1);
    bench.host.request(2, outputsOf('api'));
    await waitFor(() => bench.replies.length === 2);
    expect(bench.replies.map(({ reply }) => reply.ok)).toEqual([false, true]);
  });

  it('takes requests in the order in which they come, also while it is being loaded', async () => {
    const bench = new Bench();
    for (let id = 1; id <= 5; id += 1) bench.host.request(id, outputsOf(`service-${id}`));
    await waitFor(() => bench.replies.length === 5);
    expect(bench.registrar?.requests).toEqual(
      [1, 2, 3, 4, 5].map((id) => outputsOf(`service-${id}`)),
    );
    expect(bench.replies.map(({ id }) => id)).toEqual([1, 2, 3, 4, 5]);
  });

  it('passes records to the engine under separate ids, and returns their answers', async () => {
    const bench = new Bench();
    const { options } = await bench.loaded();
    const services = [{ id: 'api', body: Uint8Array.of(1) }];
    const puts = [options.put(services, false), options.put(services, true)];
    expect(bench.commands).toEqual([]);
    await waitFor(() => bench.commands.length === 2);
    const ids = bench.commands.map(({ id }) => id);
    expect(new Set(ids).size).toBe(2);
    expect(ids.every((id) => id < 0)).toBe(true);
    expect(bench.commands[1]?.command).toEqual({
      kind: 'put-services',
      services,
      awaitSpread: true,
    });
    const value = { kind: 'put-services', version: 4, complete: true } as const;
    for (const id of ids) expect(bench.host.answered(id, { ok: true, value })).toBe(true);
    expect(await Promise.all(puts)).toEqual([
      { ok: true, value },
      { ok: true, value },
    ]);
    expect(bench.host.answered(ids[0] ?? 0, { ok: true, value })).toBe(false);
  });

  it('forwards due runs, expiries, results and log entries', async () => {
    const bench = new Bench();
    const registrar = await bench.loaded();
    const { options } = registrar;
    options.runCheck({ run: 9, id: 'api', check: 'x', timeoutMs: 1 });
    options.expired({ id: 'api', check: 'x', criticalForMs: 1 });
    options.note({ level: 'info', text: 'n', fields: {} });
    bench.host.ran({ run: 9, status: 'warning', output: 'o' });
    expect(bench.told).toEqual(['run 9', 'expired api']);
    expect(bench.notes).toMatchObject([{ text: 'n' }]);
    expect(registrar.results).toEqual([{ run: 9, status: 'warning', output: 'o' }]);
    expect(options.now()).toBe(5);
    expect(bench.host.outputs('api')).toEqual(Uint8Array.of(1, 2, 3));
    expect(bench.host.outputs('other')).toBeNull();
  });

  it('closes the registrar, settles the pending requests, and then does nothing more', async () => {
    const bench = new Bench();
    const registrar = await bench.loaded();
    let reply: (reply: RegistrarReply) => void = () => undefined;
    registrar.answer = () => new Promise((resolve) => (reply = resolve));
    bench.host.request(2, outputsOf('late'));
    await waitFor(() => registrar.requests.length === 2);
    const put = registrar.options.put([], false);
    await Promise.all([bench.host.close(), bench.host.close()]);
    reply({ ok: true, outputs: [] });
    expect(await put).toMatchObject({ ok: false, error: { code: 'ERR_STATE' } });
    expect(await registrar.options.put([], false)).toMatchObject({ ok: false });
    expect(registrar.isClosed).toBe(true);
    expect(bench.commands).toEqual([]);
    expect(bench.replies.map(({ id }) => id)).toEqual([1]);
  });

  it('closes one that is still being loaded', async () => {
    let finish: () => void = () => undefined;
    const made: FakeRegistrar[] = [];
    const bench = new Bench(async (options) => {
      await new Promise<void>((resolve) => (finish = resolve));
      const registrar = new FakeRegistrar(options);
      made.push(registrar);
      return registrar;
    });
    bench.host.request(1, outputsOf('any'));
    const closed = bench.host.close();
    finish();
    await closed;
    expect(made.map(({ isClosed, requests }) => [isClosed, requests.length])).toEqual([[true, 0]]);
    expect(bench.replies).toEqual([]);
  });

  it('answers with a failure when the registrar cannot be loaded, or breaks', async () => {
    const bench = new Bench(() => Promise.reject(new Error('no such file')));
    bench.host.request(1, outputsOf('any'));
    await waitFor(() => bench.replies.length === 1);
    expect(bench.replies[0]).toMatchObject({
      id: 1,
      reply: { ok: false, error: { code: 'ERR_WORKER' } },
    });
    await bench.host.close();
    const broken = new Bench();
    const registrar = await broken.loaded();
    registrar.answer = () => Promise.reject(new Error('a bug'));
    broken.host.request(2, outputsOf('any'));
    await waitFor(() => broken.replies.length === 2);
    expect(broken.replies[1]?.reply).toMatchObject({ ok: false, error: { code: 'ERR_WORKER' } });
  });
});
