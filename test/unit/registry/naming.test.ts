/** How a service is named where it is registered: in the object, by its name, by its definition. */

import { describe, expect, expectTypeOf, it } from 'vitest';

import { defineService } from '../../../src/registry/index.ts';
import type { Registration, Registry, ServiceMeta } from '../../../src/registry/index.ts';
import { FakeNode } from '../../support/fakes/fake-node.ts';

/** A schema as Zod would make one, as far as the compiler is concerned; it takes anything. */
function schemaOf<Types extends { readonly input: unknown; readonly output: unknown }>() {
  const validate = (value: unknown) => ({ value: value as Types['output'] });
  const types = undefined as Types | undefined;
  return { '~standard': { version: 1, vendor: 'test', validate, types } } as const;
}

const plain = defineService('plain');
const sharded = defineService('sharded', {
  // What `z.object({ shard: z.coerce.number(), role: z.enum([…]).optional() })` says of itself.
  meta: schemaOf<{
    input: { shard: unknown; role?: 'leader' | 'follower' };
    output: { shard: number };
  }>(),
});

describe('a service', () => {
  it('is registered by one object, by its name, or by its definition, all alike', async () => {
    const registry = await new FakeNode().open();
    const registrations = [
      await registry.register({ service: 'a', port: 1 }),
      await registry.register('b', { port: 1, tags: ['v1'] }),
      await registry.register(plain, { port: 1 }),
      await registry.register(sharded, { port: 1, meta: { shard: '7' } }),
    ];
    expect(registrations.map(({ service }) => service)).toEqual(['a', 'b', 'plain', 'sharded']);
    expect(registry.pick('b')?.tags).toEqual(['v1']);
  });

  it('needs no port in any form of the call, and refuses two objects of options', async () => {
    const registry = await new FakeNode().open();
    const register = registry.register.bind(registry) as (
      ...given: unknown[]
    ) => Promise<Registration>;
    for (const given of [['log'], [plain], [{ service: 'log' }], ['log', {}]]) {
      await using registration = await register(...given);
      expect(registration.instance?.port).toBe(0);
    }
    await expect(register({ service: 'log', port: 1 }, { tags: [] })).rejects.toMatchObject({
      code: 'ERR_OPTION',
      details: { option: 'service' },
    });
  });

  it('needs no metadata if its definition requires none', () => {
    const zoned = defineService('zoned', {
      meta: schemaOf<{ input: { rack?: string }; output: { rack: string } }>(),
    });
    const use = (registry: Registry): void => void registry.register(zoned, { port: 1 });
    expect(use).toBeTypeOf('function');
  });

  it('is registered with text metadata, and read with the type of its definition', () => {
    const use = (registry: Registry): void => {
      expectTypeOf(registry.resolve('log')[0]!.meta).toEqualTypeOf<ServiceMeta>();
      expectTypeOf(registry.resolve(plain)[0]!.meta).toEqualTypeOf<ServiceMeta>();
      expectTypeOf(registry.resolve(sharded)[0]!.meta).toEqualTypeOf<{ shard: number }>();
      void registry.register(plain, { port: 1, meta: { any: 'thing' } });
      void registry.register(sharded, { port: 1, meta: { shard: '7', role: 'leader' } });
      // @ts-expect-error -- The definition needs metadata.
      void registry.register(sharded, { port: 1 });
      // @ts-expect-error -- Metadata travels as texts.
      void registry.register(sharded, { port: 1, meta: { shard: 7 } });
      // @ts-expect-error -- It knows no such role.
      void registry.register(sharded, { port: 1, meta: { shard: '7', role: 'boss' } });
    };
    expect(use).toBeTypeOf('function');
  });
});
