/** Membership in Consul's pool, as an option of a node. */

import { describe, expect, it } from 'vitest';

import { resolveOptions } from '../../../../src/node/options/options.ts';
import type { NodeOptions } from '../../../../src/node/options/options.ts';

const member = (options: NodeOptions = {}) =>
  resolveOptions({ name: 'web-1', bind: '127.0.0.1', consul: { datacenter: 'dc1' }, ...options });

const idOf = (options: NodeOptions): string | undefined =>
  member(options).runtime.engine.tags.get('id');

describe('a member of the pool of Consul', () => {
  it("has the tags of Consul's clients beside its own, and their port", () => {
    const { runtime } = member({ tags: { zone: 'a' } });
    expect(Object.fromEntries(runtime.engine.tags)).toEqual({
      zone: 'a',
      role: 'node',
      dc: 'dc1',
      segment: '',
      id: expect.stringMatching(/^[\da-f]{8}-[\da-f]{4}-8[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/),
      vsn: '2',
      vsn_min: '2',
      vsn_max: '3',
      build: '1.8.0-folkmoot',
    });
    expect(runtime.bind.port).toBe(8_301);
    expect(runtime.engine.consulPool).toEqual({ datacenter: 'dc1', segment: '' });
  });

  it('has an id that depends on its name and datacenter only, or the one given', () => {
    expect(idOf({ tags: { zone: 'b' }, bind: '127.0.0.1:1' })).toBe(idOf({}));
    expect(idOf({ consul: { datacenter: 'DC1' } })).toBe(idOf({}));
    expect(idOf({ name: 'Web-1' })).not.toBe(idOf({}));
    expect(idOf({ consul: { datacenter: 'dc2' } })).not.toBe(idOf({}));
    const nodeId = '47DA49EC-210C-8F28-AB9D-B6B79A29DF9D';
    expect(idOf({ consul: { datacenter: 'dc1', nodeId } })).toBe(nodeId.toLowerCase());
  });

  it.each<[what: string, options: object, error: string]>([
    ['no object', { consul: 'dc1' }, "{ datacenter: 'dc1' }"],
    ['no datacenter', { consul: {} }, 'consul.datacenter'],
    ['a name that no datacenter has', { consul: { datacenter: 'dc 1' } }, 'consul.datacenter'],
    ['a misspelt setting', { consul: { datacenter: 'dc1', nodeID: 'x' } }, 'nodeID'],
    ['an id that is no UUID', { consul: { datacenter: 'dc1', nodeId: 'web-1' } }, 'Give a UUID'],
    ['a segment that is no text', { consul: { datacenter: 'dc1', segment: 1 } }, 'consul.segment'],
    ['a tag that Consul reads', { tags: { role: 'web' } }, "tag role, which is 'node'"],
    ['a label', { label: 'blue' }, 'have no labels'],
  ])('refuses %s', (_what, options, error) => {
    expect(() => member(options)).toThrow(error);
  });
});
