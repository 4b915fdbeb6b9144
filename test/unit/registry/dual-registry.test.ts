import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { Registry } from '../../../src/registry/api.ts';
import { dualRegistry } from '../../../src/registry/dual-registry.ts';
import type { Disagreement, DualRegistry } from '../../../src/registry/dual-registry.ts';
import { FakeServer } from '../backends/fake-backend.ts';
import { openOn } from '../mirror/side-by-side.ts';

describe('a dual registry', () => {
  let read: Registry;
  let shadow: Registry;
  let dual: DualRegistry;
  let said: Disagreement[];

  beforeEach(async () => {
    read = await openOn(new FakeServer(), 'a');
    shadow = await openOn(new FakeServer(), 'b');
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

  it('refuses a value that is not a registry', () => {
    expect(() => dualRegistry({ read } as never)).toThrow(/shadow/);
  });
});
