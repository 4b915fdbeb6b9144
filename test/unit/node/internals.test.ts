import { afterEach, describe, expect, it } from 'vitest';

import { catalogueDefaults } from '../../../src/catalogue/settings.ts';
import type { RegistrarReply } from '../../../src/checks/registrar-protocol.ts';
import type { OwnerDelta } from '../../../src/model/messages/catalogue-message.ts';
import type { FolkmootNode } from '../../../src/node/api.ts';
import { internalsOf } from '../../../src/node/internals.ts';
import type { NodeInternals } from '../../../src/node/internals.ts';
import { failed, fakeNode, joined, rejection } from './fake-runtime.ts';
import type { FakeRuntime } from './fake-runtime.ts';

const delta: OwnerDelta = { owner: 'a', epoch: 1, from: 0, to: 1, entries: [] };
const ok: RegistrarReply = { ok: true, outputs: [] };

describe('the internal interface of a node for its registry', () => {
  const running: FolkmootNode[] = [];

  afterEach(async () => {
    await Promise.all(running.splice(0).map((node) => node.shutdown()));
  });

  async function started(): Promise<{
    node: FolkmootNode;
    runtime: FakeRuntime;
    inner: NodeInternals;
    heard: string[];
  }> {
    const { node, runtime } = await fakeNode();
    running.push(node);
    const inner = internalsOf(node);
    const heard: string[] = [];
    const { feed } = inner;
    const told = (name: string): { next: () => void; complete: () => void } => ({
      next: () => heard.push(name),
      complete: () => heard.push(`${name} completed`),
    });
    feed.catalogue$.subscribe(told('catalogue'));
    feed.expired$.subscribe(told('expired'));
    feed.paused$.subscribe(told('paused'));
    feed.restored$.subscribe(told('restored'));
    feed.members$.subscribe(told('members'));
    return { node, runtime, inner, heard };
  }

  it('is the same object each time, and cannot be forged', async () => {
    const { node, inner } = await started();
    expect(internalsOf(node)).toBe(inner);
    inner.registry = 'mine';
    expect(internalsOf(node).registry).toBe('mine');
    for (const other of [undefined, null, 'a', {}, { internals: inner }]) {
      expect(() => internalsOf(other)).toThrow(expect.objectContaining({ code: 'ERR_OPTION' }));
    }
  });

  it('forwards the runtime’s reports synchronously', async () => {
    const { runtime, inner, heard } = await started();
    const deltas: (readonly OwnerDelta[])[] = [];
    inner.feed.catalogue$.subscribe((told) => deltas.push(told));
    runtime.listener.facts(joined('a'));
    heard.length = 0;
    runtime.listener.catalogue?.([delta]);
    runtime.listener.expired?.({ id: 'api', check: 'x', criticalForMs: 1 });
    runtime.listener.paused?.({ forMs: 700, at: 5 });
    runtime.listener.facts(failed('a'));
    expect([...new Set(heard)]).toEqual(['catalogue', 'expired', 'paused', 'members']);
    expect(deltas).toEqual([[delta]]);
  });

  it('says that the thread is back when the node takes commands again', async () => {
    const { node, runtime, inner } = await started();
    const states: string[] = [];
    inner.feed.restored$.subscribe(() => states.push(node.state));
    runtime.listener.supervision({ kind: 'lost', restarts: 1, reason: 'r' });
    expect(states).toEqual([]);
    runtime.listener.supervision({ kind: 'restored', restarts: 1, reason: 'r' });
    expect(states).toEqual(['alive']);
  });

  it('completes its streams when the node is shut down, after the last value', async () => {
    const { node, heard } = await started();
    heard.length = 0;
    await node.shutdown();
    expect(heard.toSorted()).toEqual([
      'catalogue completed',
      'expired completed',
      'members completed',
      'paused completed',
      'restored completed',
    ]);
  });

  it('lets the registry run function checks, and fails them while there is no registry', async () => {
    const { runtime, inner } = await started();
    const run = { run: 3, id: 'api', check: 'x', timeoutMs: 1 };
    expect(await runtime.listener.runCheck?.(run)).toMatchObject({ run: 3, status: 'critical' });
    inner.feed.runCheck = async (due) => ({ run: due.run, status: 'warning', output: due.id });
    expect(await runtime.listener.runCheck?.(run)).toEqual({
      run: 3,
      status: 'warning',
      output: 'api',
    });
  });

  it('passes requests on, and ends them with the node', async () => {
    const { node, runtime, inner } = await started();
    const start = { limits: catalogueDefaults, epoch: 1 };
    await inner.runtime.openCatalogue(start);
    expect(runtime.openings).toEqual([start]);
    expect(await inner.runtime.registrar({ kind: 'outputs', id: 'api' })).toEqual(ok);
    runtime.reply = () => new Promise(() => undefined);
    const waiting = rejection(inner.runtime.registrar({ kind: 'outputs', id: 'api' }));
    await node.shutdown();
    expect((await waiting).code).toBe('ERR_STATE');
  });

  it('keeps the process alive while a request is under way, or while it is held', async () => {
    const { node, runtime, inner } = await started();
    node.unref();
    expect(runtime.isReferenced).toBe(false);
    let reply: (reply: RegistrarReply) => void = () => undefined;
    runtime.reply = () => new Promise((resolve) => (reply = resolve));
    const waiting = inner.runtime.registrar({ kind: 'outputs', id: 'api' });
    expect(runtime.isReferenced).toBe(true);
    reply(ok);
    await waiting;
    expect(runtime.isReferenced).toBe(false);
    inner.runtime.ref();
    inner.runtime.ref();
    inner.runtime.unref();
    expect(runtime.isReferenced).toBe(true);
    inner.runtime.unref();
    expect(runtime.isReferenced).toBe(false);
    node.ref();
    inner.runtime.ref();
    inner.runtime.unref();
    expect(runtime.isReferenced).toBe(true);
  });
});
