/** The files in packaging/config announce nothing by themselves, and the sample among them works when it is loaded. */
// @module-tag long

import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { createNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startPackaged } from './packaged-agent.ts';

/** What another member learns from an agent with the shipped files. */
async function announced(...flags: readonly string[]) {
  const command = ['folkmoot', 'agent', '-config-dir=/etc/folkmoot', ...flags];
  await using agent = await startPackaged(command);
  const client = await agent.client();
  const [member] = await client.members();
  await client.close();
  await using node = await createNode({ name: 'looking', bind: '127.0.0.1:0', runtime: 'inline' });
  const registry = await createRegistry(node);
  await node.join([`127.0.0.1:${member?.port ?? 0}`]);
  const instances = ['web', 'disk'].flatMap((name) => registry.resolve(name, { healthy: false }));
  return {
    tags: [...(member?.tags.keys() ?? [])],
    instances: instances.map(({ service, port, zone }) => `${service}:${port} in ${zone}`),
  };
}

describe('the shipped configuration', () => {
  it('turns on the registry, but announces no service and no role', async () => {
    expect(await announced()).toEqual({ tags: ['rg'], instances: [] });
  });

  it('has a sample whose services are registered once it is loaded', async () => {
    const sample = join('/etc/folkmoot', '20-services.json.sample');
    const { instances } = await announced(`-config-file=${sample}`);
    expect(instances).toEqual(['web:8080 in rack-1', 'disk:9100 in rack-1']);
  });
});
