/** Which nodes a member of Consul's gossip pool accepts as members. */

import { describe, expect, it } from 'vitest';

import { foreignPool } from '../../../../src/core/joining/consul-pool.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf } from '../../../support/engine/messages.ts';

const pool = { datacenter: 'dc1', segment: '' };
const server = { role: 'consul', dc: 'dc1', segment: '', wan_join_port: '8302' };
const found = (name: string, tags: Readonly<Record<string, string>>) => ({
  name,
  tags: new Map(Object.entries(tags)),
});

describe('the pool of Consul', () => {
  it('accepts servers and clients of one datacenter and segment, and plain Serf agents', () => {
    const members = [
      found('s1', server),
      found('c1', { role: 'node', dc: 'dc1' }),
      found('serf', { role: 'web', dc: 'x' }),
    ];
    expect(foreignPool(pool, members)).toBeUndefined();
    expect(foreignPool(pool, [])).toBeUndefined();
    const far = found('c2', { role: 'node', dc: 'dc2' });
    expect(foreignPool(pool, [...members, far])).toContain("c2 is in Consul's datacenter 'dc2'");
    const apart = found('c3', { role: 'node', dc: 'dc1', segment: 'a' });
    expect(foreignPool(pool, [...members, apart])).toContain("c3 is in Consul's segment 'a'");
  });

  it('is told apart from Consul’s WAN pool', () => {
    const { wan_join_port: _port, ...wide } = server;
    const wan = [found('s1.dc1', wide), found('s1.dc2', { ...wide, dc: 'dc2' })];
    expect(foreignPool(pool, wan)).toContain('WAN pool');
    expect(foreignPool(pool, [found('s1.dc1', server)])).toBeUndefined();
    expect(foreignPool(pool, [found('s1', wide)])).toBeUndefined();
  });

  it('refuses a member of another datacenter at a join, but not at a later push/pull', () => {
    const node = new Harness({ consulPool: pool });
    const tags = codec.encodeTags(
      new Map([
        ['role', 'node'],
        ['dc', 'dc2'],
      ]),
    );
    const other = new Harness({ name: 'b', advertise: addressOf('b') });
    const hello = { kind: 'push-pull', nodes: [], userState: new Uint8Array(0) } as const;
    const { nodes, ...rest } = other.pushPullReply({ ...hello, join: true });
    const remote = { ...rest, nodes: nodes.map((entry) => ({ ...entry, meta: tags })) };
    node.pushPullReply({ ...remote, join: true });
    expect(node.member('b')).toBeUndefined();
    node.pushPullReply({ ...remote, join: false });
    expect(node.member('b')?.status).toBe('alive');
  });
});
