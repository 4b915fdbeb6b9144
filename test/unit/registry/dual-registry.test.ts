// @module-tag io

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { Deferred } from '../../../src/utils/deferred.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import type { Registration, Registry } from '../../../src/registry/api.ts';
import { dualRegistry } from '../../../src/registry/dual-registry.ts';
import type { Disagreement, DualRegistry } from '../../../src/registry/dual-registry.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { FakeServer } from '../../support/fakes/fake-backend.ts';
import { openOn } from '../../support/fakes/side-by-side.ts';

describe('a dual registry', () => {
  let read: Registry;
  let shadow: Registry;
  let store: FakeServer;
  let dual: DualRegistry;
  let said: Disagreement[];

  beforeEach(async () => {
    read = await openOn(new FakeServer(), 'a');
    store = new FakeServer();
    shadow = await openOn(store, 'b');
    dual = dualRegistry({ read, shadow });
    said = [];
    dual.disagreement$.subscribe((one) => said.push(one));
  });

  afterEach(() => dual.close());

  it('has every service in both, with its changes, and nothing to report', async () => {
    const log = await dual.register('log', { port: 1 });
    await log.update({ tags: ['v2'] });
    for (const registry of [read, shadow, dual]) {
      expect(registry.resolve('log', { tag: 'v2' })).toHaveLength(1);
    }
    expect(dual.registrations.get('log')).toBe(log);
    expect(dual.pick('log')?.node).toBe('a');
    await log.maintenance(true);
    expect(shadow.resolve('log')).toEqual([]);
    await log.deregister();
    expect(shadow.registrations.size + dual.registrations.size).toBe(0);
    expect(said).toEqual([]);
  });

  it('reports each answer on which they disagree, and answers from one', async () => {
    await read.register('log', { port: 1 });
    await shadow.register('log', { port: 2 });
    expect(dual.resolve('log')).toMatchObject([{ port: 1 }]);
    expect(await dual.waitFor('log')).toHaveLength(1);
    dual.watch('log').subscribe().unsubscribe();
    const differences = [
      { port: 1, kind: 'missing' },
      { port: 2, kind: 'extra' },
    ];
    expect(said).toMatchObject(
      ['resolve', 'waitFor', 'watch'].map((call) => ({ service: 'log', call, differences })),
    );
  });

  it('reports the errors of the shadow, and keeps working', async () => {
    await shadow.register('log', { port: 1 });
    const log = await dual.register('log', { port: 1 });
    expect(said).toMatchObject([{ call: 'register', error: { code: 'ERR_STATE' } }]);
    await log.update({ port: 2 });
    expect(dual.resolve('log')).toMatchObject([{ port: 2 }]);
    await expect(dual.register('log', { port: 1 })).rejects.toMatchObject({ code: 'ERR_STATE' });
  });

  it('goes on while the shadow hangs, which then catches up in order', async () => {
    const back = new Deferred();
    store.hang = back.promise;
    const first = await dual.register('log', { port: 1 });
    await first.deregister();
    const second = await dual.register('log', { port: 2 });
    await second.update({ tags: ['v2'] });
    back.resolve();
    await waitFor(() => store.entries.get('b/log')?.record.tags.length === 1);
    expect(shadow.resolve('log')).toMatchObject([{ port: 2, tags: ['v2'] }]);
    expect(said).toEqual([]);
  });

  it('registers again what the shadow has refused, with all later changes', async () => {
    store.refuse = () => new FolkmootError('ERR_BACKEND', 'no', {});
    const log = await dual.register('log', { port: 1, checks: [{ name: 'beat', ttlMs: 60_000 }] });
    await log.update({ tags: ['v2'] });
    await log.update({ port: 2 });
    await log.report('beat', 'warning');
    await log.maintenance(true);
    expect(said).toMatchObject([{ call: 'register', error: { code: 'ERR_BACKEND' } }]);
    store.refuse = () => undefined;
    await waitFor(() => store.entries.get('b/log')?.record.mode === 'maintenance');
    expect(shadow.resolve('log', { healthy: false })).toMatchObject([
      { port: 2, tags: ['v2'], status: 'warning' },
    ]);
  });

  const calls = {
    drain: (log: Registration) => log.drain({ graceMs: 0 }),
    'a drain of the registry': () => dual.drain({ graceMs: 0 }),
    'maintenance(true)': (log: Registration) => log.maintenance(true),
    'maintenance(false)': (log: Registration) => log.maintenance(false),
    'update to serving': (log: Registration) => log.update({ mode: 'serving', tags: ['v2'] }),
    'update to maintenance': (log: Registration) => log.update({ mode: 'maintenance' }),
  };

  it.each([
    ['drain', 'update to serving', 'serving'],
    ['maintenance(true)', 'update to serving', 'serving'],
    ['update to maintenance', 'maintenance(false)', 'serving'],
    ['update to serving', 'maintenance(true)', 'maintenance'],
    ['update to serving', 'drain', 'draining'],
    ['update to serving', 'a drain of the registry', 'draining'],
  ] as const)('does not let a retried %s undo %s in the shadow', async (refused, later, mode) => {
    const log = await dual.register('log', { port: 1 });
    store.refusesDeletions = true;
    store.refuse = ({ record }) =>
      record.mode === mode ? undefined : new FolkmootError('ERR_BACKEND', 'no', {});
    await calls[refused](log);
    await waitFor(() => said.length > 0);
    await calls[later](log);
    store.refuse = () => undefined;
    // The shadow gets this update after all calls that are still due.
    await log.update({ port: 2 });
    await waitFor(() => store.entries.get('b/log')?.record.port === 2);
    expect([log.instance?.mode, store.entries.get('b/log')?.record.mode]).toEqual([mode, mode]);
  });

  it.each(['drain', 'a drain of the registry'] as const)(
    'does not let a pending update of the mode undo %s in the shadow',
    async (later) => {
      const log = await dual.register('log', { port: 1 });
      await Promise.all([calls['update to serving'](log), calls[later](log)]);
      await waitFor(() => store.entries.get('b/log')?.record.tags.length === 1);
      const modes = [log.instance?.mode, store.entries.get('b/log')?.record.mode];
      expect(modes).toEqual(['draining', 'draining']);
    },
  );

  it('refuses a value that is not a registry', () => {
    expect(() => dualRegistry({ read } as never)).toThrow(/shadow/);
  });
});
