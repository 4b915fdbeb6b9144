/** The keys that make an agent a member of a Consul cluster. */

import { expect, it } from 'vitest';

import type { AgentConfig } from '../../../../src/agent/config/agent-config.ts';
import { resolve } from './resolve-fixture.ts';

it('the keys for Consul’s pool make the agent a client of that datacenter, on port 8301', async () => {
  const { node } = await resolve({ consulDatacenter: 'dc1', tags: new Map([['zone', 'a']]) });
  expect(node).toMatchObject({ bind: '0.0.0.0:8301', consul: { datacenter: 'dc1' } });
  expect(node.tags).toEqual(new Map([['zone', 'a']]));
  const { node: apart } = await resolve({ consulDatacenter: 'dc1', consulSegment: 'alpha' });
  expect(apart.consul).toEqual({ datacenter: 'dc1', segment: 'alpha' });
});

it.each<[config: AgentConfig, error: RegExp]>([
  [{ consulDatacenter: 'dc 1' }, /^a.json: consul_datacenter: .*'dc 1'/],
  [{ consulSegment: 'alpha' }, /^a.json: consul_segment: .*consul_datacenter/],
  [{ consulDatacenter: 'dc1', label: 'blue' }, /^a.json: label: /],
  [{ consulDatacenter: 'dc1', role: 'web' }, /^a.json: role: .*'web'.* the tag role/],
  [{ consulDatacenter: 'dc1', tags: new Map([['id', '7']]) }, /^a.json: tags: .* the tag id/],
])('invalid keys for Consul’s pool are refused: %o', async (config, error) => {
  await expect(resolve(config)).rejects.toThrow(error);
});
