/** The option `where` of `resolve`, `pick`, `watch`, `waitFor` and `follow`. */

import { describe, expect, expectTypeOf, it, vi } from 'vitest';

import type { ClientOptions } from '../../../../src/clients/client-options.ts';
import type { ResolverOptions } from '../../../../src/clients/grpc/index.ts';
import type { ConnectOptions } from '../../../../src/clients/net/index.ts';
import { internals } from '../../../../src/node/internals.ts';
import type {
  ChangeSet,
  Registry,
  ResolveOptions,
  ServiceInstance,
  WatchOptions,
} from '../../../../src/registry/api.ts';
import { defineService } from '../../../../src/registry/define-service.ts';
import { dualRegistry } from '../../../../src/registry/dual-registry.ts';
import { strategies } from '../../../../src/model/services/strategies.ts';
import type { ServiceRecord } from '../../../../src/model/services/service.ts';
import type { StandardSchema } from '../../../../src/node/messaging/payload-codec.ts';
import { keptWarnings } from '../../../support/results/kept-log.ts';
import { FakeNode, turn } from '../../../support/fakes/fake-node.ts';

const isNew = ({ meta }: ServiceInstance) => meta['version']!.startsWith('2');
const namesOf = (instances: readonly { node: string }[]) =>
  instances.map(({ node }) => node).toSorted();
const critical = { checks: [{ name: 'http', status: 'critical' }] } as const;
const namesWhere = expect.objectContaining({
  code: 'ERR_OPTION',
  message: expect.stringMatching(/option where/i),
});

async function open(versions: Record<string, string> = { a: '1', b: '2', c: '2', d: '1' }) {
  const node = new FakeNode();
  const { warnings, logger } = keptWarnings();
  Object.assign(node[internals], { log: logger });
  const registry = await node.open();
  const offer = (name: string, version?: string, record: Partial<ServiceRecord> = {}) => {
    node.setMember(name, 'alive');
    node.offer(name, 'api', {
      meta: new Map(version === undefined ? [] : [['version', version]]),
      ...record,
    });
  };
  for (const [name, version] of Object.entries(versions)) offer(name, version);
  return { node, registry, offer, warnings };
}

describe('resolve and pick', () => {
  it.each(strategies)('return only accepted instances with the strategy %s', async (strategy) => {
    const { registry } = await open();
    const options = { strategy, where: isNew, ...(strategy === 'rendezvous' && { key: 'k' }) };
    expect(namesOf(registry.resolve('api', options))).toEqual(['b', 'c']);
    for (let call = 0; call < 20; call += 1)
      expect(['b', 'c']).toContain(registry.pick('api', options)?.node);
  });

  it('tell two predicates apart, and leave look-ups without one alone', async () => {
    const { registry } = await open();
    const only = (name: string) => registry.resolve('api', { where: ({ node }) => node === name });
    expect([only('a'), only('b'), registry.resolve('api')].map(namesOf)).toEqual([
      ['a'],
      ['b'],
      ['a', 'b', 'c', 'd'],
    ]);
  });

  it('reach minHealthy with accepted instances only', async () => {
    const { registry, offer } = await open();
    offer('b', '2', critical);
    offer('d', '1', critical);
    expect(namesOf(registry.resolve('api', { where: isNew }))).toEqual(['c']);
    expect(namesOf(registry.resolve('api', { where: isNew, minHealthy: 4 }))).toEqual(['b', 'c']);
    offer('c', '1');
    expect(registry.pick('api', { where: isNew, minHealthy: 1 })?.node).toBe('b');
  });

  it('give a key the owner that it has in a service of only the accepted instances', async () => {
    const [mixed, pure] = [await open(), await open({ b: '2', c: '2' })];
    const owners = (registry: Registry, options: ResolveOptions) =>
      Array.from({ length: 50 }, (_, key) => registry.pick('api', { ...options, key: `${key}` }));
    const nodes = (instances: ReturnType<typeof owners>) => instances.map((one) => one?.node);
    expect(nodes(owners(mixed.registry, { where: isNew }))).toEqual(
      nodes(owners(pure.registry, {})),
    );
  });

  it('take turns for each predicate, although each call has a new function', async () => {
    const { registry } = await open();
    const next = (version: string) =>
      registry.pick('api', {
        strategy: 'round-robin',
        where: ({ meta }) => meta['version'] === version,
      })!;
    const picked = [next('1'), next('2'), next('1'), next('2')];
    expect(namesOf(picked)).toEqual(['a', 'b', 'c', 'd']);
  });

  it('do not always begin with the first instance if the accepted ones change between calls', async () => {
    const { registry, offer } = await open({ a: '2', b: '2' });
    const picked = Array.from({ length: 40 }, (_, call) => {
      offer(`z${call}`, '2');
      return registry.pick('api', { strategy: 'round-robin', where: isNew })?.node;
    });
    expect(picked.filter((name) => name === 'a').length).toBeLessThan(30);
  });

  it('run a function that is in use again only after a change, however many new ones come between', async () => {
    const { registry, offer } = await open();
    const where = vi.fn<typeof isNew>(isNew);
    registry.pick('api', { where });
    registry.pick('api', { where });
    where.mockClear();
    for (let call = 0; call < 2_000; call += 1) registry.pick('api', { where: () => true });
    registry.resolve('api', { where });
    expect(where).not.toHaveBeenCalled();
    offer('a', '2');
    expect(namesOf(registry.resolve('api', { where }))).toEqual(['a', 'b', 'c']);
  });

  it('keep no result of a function that was used once', async () => {
    const { registry } = await open();
    const where = vi.fn<typeof isNew>(isNew);
    registry.pick('api', { where });
    registry.pick('api', { where });
    expect(where).toHaveBeenCalledTimes(2 * 4);
  });

  it('pass the metadata as the definition has parsed it, with its type', async () => {
    const { registry } = await open({ a: '9', b: '10' });
    const validate = (meta: unknown) => ({ value: { version: Number(Object(meta).version) } });
    const schema: StandardSchema<{ version: string }, { version: number }> = {
      '~standard': { version: 1, vendor: 'test', validate },
    };
    const api = defineService('api', { meta: schema });
    const found = registry.resolve(api, {
      where: ({ meta }) => {
        expectTypeOf(meta).toEqualTypeOf<{ version: number }>();
        return meta.version === 10;
      },
    });
    expect(namesOf(found)).toEqual(['b']);
    // Released programs keep their options in variables of these types.
    const [options, watching]: [ResolveOptions, WatchOptions] = [{ zone: '' }, { zone: '' }];
    expectTypeOf(registry.pick(api, options)?.meta).toEqualTypeOf<
      { version: number } | undefined
    >();
    registry.watch(api, watching);
    // They also share one value between a client and a look-up.
    const [grpc, net]: [ResolverOptions, ConnectOptions] = [{}, {}];
    const http: Omit<ClientOptions, 'strategy'> = {};
    expectTypeOf(registry.watch(api, grpc)).toEqualTypeOf(registry.watch(api));
    expectTypeOf(registry.resolve(api, http)).toEqualTypeOf(found);
    expectTypeOf(registry.pick(api, http)).toEqualTypeOf(registry.pick(api));
    expectTypeOf(await registry.waitFor(api, { ...http, min: 1 })).toEqualTypeOf(found);
    await using _following = registry.follow(api, () => undefined, net);
    // @ts-expect-error This function expects strings.
    registry.watch(api, { where: isNew });
  });

  it('are part of the option types that a program derives from the methods', () => {
    type LookUp = Parameters<Registry['resolve' | 'pick' | 'watch' | 'waitFor']>[1];
    type Options = NonNullable<LookUp | Parameters<Registry['follow']>[2]>;
    expectTypeOf<Options['where']>().toEqualTypeOf<ResolveOptions['where']>();
    expectTypeOf<ResolverOptions>().toExtend<Parameters<Registry['watch']>[1]>();
  });

  it('narrow both registries of a dual registry', async () => {
    const [read, shadow] = [await open(), await open({ b: '2', c: '2', e: '1' })];
    const registry = dualRegistry({ read: read.registry, shadow: shadow.registry });
    const disagreements: unknown[] = [];
    registry.disagreement$.subscribe((one) => disagreements.push(one));
    expect(namesOf(registry.resolve('api', { where: isNew }))).toEqual(['b', 'c']);
    expect(disagreements).toEqual([]);
  });
});

describe('a change of metadata', () => {
  it('enters and leaves a watch at once, and runs the predicate for that instance alone', async () => {
    const { registry, offer } = await open();
    const where = vi.fn<typeof isNew>(isNew);
    const sets: ChangeSet[] = [];
    registry.watch('api', { where }).subscribe((set) => sets.push(set));
    offer('a', '2');
    offer('b', '1');
    offer('d', '1.1');
    expect(sets.map(({ added, removed }) => [namesOf(added), namesOf(removed)])).toEqual([
      [['b', 'c'], []],
      [['a'], []],
      [[], ['b']],
    ]);
    expect(where).toHaveBeenCalledTimes(4 + 3);
  });

  it('ends a waitFor, which counts only accepted instances', async () => {
    const { registry, offer } = await open();
    const found = registry.waitFor('api', { where: isNew, min: 3 });
    await turn();
    offer('d', '2');
    expect(namesOf(await found)).toEqual(['b', 'c', 'd']);
  });

  it('starts and aborts a follower', async () => {
    const { registry, offer } = await open();
    const signals = new Map<string, AbortSignal>();
    await using following = registry.follow(
      'api',
      ({ node }, signal) => signals.set(node, signal),
      { where: isNew },
    );
    await turn();
    offer('a', '2');
    offer('b', '1');
    await turn();
    expect(namesOf(following.peers)).toEqual(['a', 'c']);
    expect([...signals].map(([name, { aborted }]) => `${name} ${aborted}`)).toEqual([
      'b true',
      'c false',
      'a false',
    ]);
  });
});

describe('a mistake', () => {
  const calls = {
    resolve: (registry, options) => registry.resolve('api', options),
    pick: (registry, options) => registry.pick('api', options),
    waitFor: (registry, options) => registry.waitFor('api', options),
    watch: (registry, options) =>
      new Promise((next, error) => registry.watch('api', options).subscribe({ next, error })),
    follow: (registry, options) => registry.follow('api', () => undefined, options),
  } satisfies Record<string, (registry: Registry, options: object) => unknown>;
  const mistakes = {
    'a string': 'version >= 2',
    null: null,
    'a function that throws': () => JSON.parse('{'),
    'an async function': async () => true,
    'an async function that throws': () => Promise.reject(new Error('unheard')),
  };

  describe.each(Object.entries(calls))('in %s', (_name, call) => {
    it.each(Object.entries(mistakes))('is named: %s', async (_what, where) => {
      const { registry } = await open();
      await expect(async () => call(registry, { where })).rejects.toEqual(namesWhere);
    });
  });

  it('names the instance and the cause', async () => {
    const { registry, offer } = await open();
    offer('e');
    expect(() => registry.pick('api', { where: isNew })).toThrow(
      expect.objectContaining({
        message: expect.stringMatching(/instance api of api on e: Cannot read properties/),
        cause: expect.any(TypeError),
      }),
    );
  });

  it.each([0, 50])('ends only its own watch, with settleMs %i', async (settleMs) => {
    const { node, registry, offer } = await open();
    const [error, next] = [vi.fn<(error: unknown) => void>(), vi.fn<(set: ChangeSet) => void>()];
    registry.watch('api', { where: isNew, settleMs }).subscribe({ error });
    const waiting = registry.waitFor('api', { where: isNew, min: 3 });
    registry.watch('api').subscribe(next);
    offer('e');
    node.clock.pass(settleMs);
    expect(error).toHaveBeenCalledExactlyOnceWith(namesWhere);
    await expect(waiting).rejects.toEqual(namesWhere);
    expect(next.mock.lastCall?.[0].instances).toHaveLength(5);
  });

  it('makes follow skip and log the instance, and go on with the others', async () => {
    const { registry, offer, warnings } = await open();
    await using following = registry.follow('api', () => undefined, { where: isNew });
    offer('e');
    offer('f', '2');
    expect(namesOf(following.peers)).toEqual(['b', 'c', 'f']);
    expect(warnings).toMatchObject([{ err: namesWhere }]);
  });

  it('starts no follower if follow throws', async () => {
    const { registry, offer } = await open();
    offer('e');
    const follower = vi.fn<() => void>();
    expect(() => registry.follow('api', follower, { where: isNew })).toThrow(namesWhere);
    offer('f', '2');
    await turn();
    expect(follower).not.toHaveBeenCalled();
  });

  it('ends when the member of the instance fails', async () => {
    const { node, registry, offer } = await open();
    offer('e');
    node.setMember('e', 'failed');
    const options = { where: isNew };
    expect(namesOf(registry.resolve('api', { ...options, minHealthy: 1 }))).toEqual(['b', 'c']);
    expect(namesOf(await registry.waitFor('api', options))).toEqual(['b', 'c']);
    await using following = registry.follow('api', () => undefined, options);
    expect(namesOf(following.peers)).toEqual(['b', 'c']);
  });
});
