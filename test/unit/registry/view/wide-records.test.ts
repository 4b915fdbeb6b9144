/** How names, ports, weights and the checks of a node are read. */

import { describe, expect, it } from 'vitest';

import { nodeRecordId, nodeRecordService } from '../../../../src/model/services/service.ts';
import type { ServiceRegistry } from '../../../../src/registry/service-registry.ts';
import { encodeServiceRecord } from '../../../../src/wire/service-record.ts';
import { recordOf } from '../../../support/fakes/service-record.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

async function opened() {
  const node = new FakeNode();
  const registry = (await node.open({ minHealthy: { FILLED: 1 } })) as ServiceRegistry;
  for (const name of ['A', 'b']) node.setMember(name, 'alive');
  return { node, registry };
}

describe('a name', () => {
  it('is found in any letter case, and shown as it was written', async () => {
    const { node, registry } = await opened();
    const seen: string[][] = [];
    registry
      .watch('ORDER_service')
      .subscribe(({ instances }) => seen.push(instances.map((one) => one.service)));
    node.offer('A', 'Order_Service', { tags: ['Primary'] });
    node.offer('b', 'order_service');
    expect(seen.at(-1)).toEqual(['Order_Service', 'order_service']);
    expect(registry.resolve('order_SERVICE', { tag: 'PRIMARY' })).toMatchObject([
      { tags: ['Primary'] },
    ]);
    expect([...registry.services]).toMatchObject([['Order_Service', { instances: 2 }]]);
    await registry.outputs({ node: 'a', id: 'Order_Service' }).catch(() => undefined);
    expect(node.fetches).toEqual(['A Order_Service']);
    node.withdraw('A', 'Order_Service');
    expect([...registry.services.keys()]).toEqual(['order_service']);
  });

  it('finds its minimum in any letter case', async () => {
    const { node, registry } = await opened();
    node.offer('A', 'Filled', { checks: [{ name: 'c', status: 'critical' }] });
    expect(registry.resolve('filled')).toHaveLength(1);
  });
});

describe('an instance', () => {
  it('shares equal tags, metadata and checks with others, and nobody can change them', async () => {
    const { node, registry } = await opened();
    const parts = (version: string) => ({
      tags: [version],
      meta: new Map([['__proto__', version]]),
      checks: [{ name: version, status: 'passing' }] as const,
    });
    node.offer('A', 'web', parts('v1'));
    node.offer('b', 'web', parts('v1'));
    node.offer('b', 'next', parts('v2'));
    const [first, second] = registry.listed('web');
    for (const part of ['tags', 'meta', 'checks'] as const) {
      expect(first?.[part]).toBe(second?.[part]);
      expect(Object.isFrozen(first?.[part])).toBe(true);
      expect(JSON.stringify(registry.pick('next')?.[part])).toContain('v2');
    }
    expect(Object.isFrozen(first?.checks[0])).toBe(true);
  });

  it('without a port is resolved, except for those who need one', async () => {
    const { node, registry } = await opened();
    node.offer('A', 'cron', { port: 0 });
    node.offer('b', 'cron');
    expect(registry.resolve('cron')).toHaveLength(2);
    expect(registry.resolve('cron', { hasPort: true })).toMatchObject([{ node: 'b' }]);
  });

  it('has its warning weight while it warns', async () => {
    const { node, registry } = await opened();
    node.offer('A', 'pg', {
      weight: 100,
      warningWeight: 0,
      checks: [{ name: 'c', status: 'warning' }],
    });
    node.offer('b', 'pg', { weight: 1, warningWeight: 0 });
    const options = { strategy: 'weighted' } as const;
    const firsts = Array.from({ length: 20 }, () => [
      registry.pick('pg', options),
      registry.resolve('pg', options)[0],
    ]);
    expect(new Set(firsts.flat().map((one) => one?.node))).toEqual(new Set(['b']));
  });

  it('says which address it was given, also if that is the one of its node', async () => {
    const { node, registry } = await opened();
    node.offer('A', 'given', { address: '10.0.0.9' });
    node.offer('A', 'default');
    expect(registry.pick('given')).toMatchObject({ address: '10.0.0.9', givenAddress: '10.0.0.9' });
    expect(registry.pick('default')).not.toHaveProperty('givenAddress');
  });

  it('is out while its node is critical, whose own record is no service', async () => {
    const { node, registry } = await opened();
    const checks = [{ name: 'disk', status: 'critical' }] as const;
    const body = encodeServiceRecord({
      ...recordOf('x'),
      service: nodeRecordService,
      port: 0,
      checks,
    });
    node.tell('A', [{ id: nodeRecordId, body }]);
    node.offer('A', 'web', { nodeHealth: 'critical' });
    expect(registry.resolve('web')).toEqual([]);
    expect(registry.offeredBy('A')).toMatchObject([{ id: 'web', status: 'critical', checks: [] }]);
    expect([...registry.services.keys()]).toEqual(['web']);
    expect([registry.nodeRecord('A')?.checks, registry.nodeRecord('b')]).toEqual([
      checks,
      undefined,
    ]);
  });
});
