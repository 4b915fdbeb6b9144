import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { compareInstances } from '../../../src/registry/comparison.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { instanceAt } from '../../support/fakes/fake-registry.ts';

const instance = fc
  .record({
    service: fc.constantFrom('api', 'log'),
    port: fc.integer({ min: 1, max: 3 }),
    node: fc.constantFrom('a', 'b'),
    id: fc.constantFrom('x', 'y'),
    status: fc.constantFrom('passing' as const, 'critical' as const),
    nodeStatus: fc.constantFrom('alive' as const, 'failed' as const),
    tags: fc.subarray(['v1', 'v2'], { minLength: 0 }),
    meta: fc.constantFrom({}, { shard: '7' }, { 'mirrored-from': 'a' }),
    version: fc.integer({ min: 1, max: 2 }),
  })
  .map((fields) => instanceAt({ address: '10.0.0.1', ...fields }));
const instances = fc.uniqueArray(instance, {
  maxLength: 8,
  selector: ({ node, id }) => `${node} ${id}`,
});

describe('the comparison of two registries', () => {
  it('finds no difference between a registry and itself, in any order', async () => {
    await fc.assert(
      fc.property(instances, (all) => {
        expect(compareInstances(all, all.toReversed())).toEqual([]);
      }),
    );
  });

  it('finds the same differences from either side', async () => {
    const opposite = { missing: 'extra', extra: 'missing', differs: 'differs' };
    await fc.assert(
      fc.property(instances, instances, (a, b) => {
        const there = compareInstances(a, b);
        const back = compareInstances(b, a).map(({ kind, fields, ...place }) => ({
          ...place,
          kind: opposite[kind],
          fields: Object.fromEntries(
            Object.entries(fields).map(([name, { from, to }]) => [name, { from: to, to: from }]),
          ),
        }));
        expect(there).toEqual(back);
      }),
    );
  });

  it('lists the missing, extra and different instances, in order', () => {
    const at = (port: number, more: Partial<ServiceInstance> = {}) => instanceAt({ port, ...more });
    const from = [at(3, { tags: ['a', 'b'], weight: 2 }), at(1), at(5, { nodeStatus: 'failed' })];
    const to = [at(3, { tags: ['b', 'a'], meta: { 'mirrored-from': 'x' } }), at(2)];
    const place = { service: 'log', address: '127.0.0.1' };
    expect(compareInstances(from, to)).toEqual([
      { ...place, port: 1, kind: 'missing', fields: {} },
      { ...place, port: 2, kind: 'extra', fields: {} },
      { ...place, port: 3, kind: 'differs', fields: { weight: { from: 2, to: 1 } } },
    ]);
  });

  it('leaves out what servers and mirrors register for themselves', () => {
    const own = ['consul', 'folkmoot-mirror'].map((service) => instanceAt({ service, port: 1 }));
    expect(compareInstances(own, [])).toEqual([]);
  });
});
