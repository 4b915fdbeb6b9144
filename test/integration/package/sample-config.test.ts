/** An agent that starts with the files in packaging/config registers the services that they declare. */
// @module-tag long

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { createNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { root, startPackaged } from './packaged-agent.ts';

describe('the sample configuration', () => {
  it('makes an agent that registers its services, as another member sees them', async () => {
    await using agent = await startPackaged(['folkmoot', 'agent', '-config-dir=/etc/folkmoot']);
    const client = await agent.client();
    const [member] = await client.members();
    await client.close();
    await using node = await createNode({
      name: 'looking',
      bind: '127.0.0.1:0',
      runtime: 'inline',
    });
    const registry = await createRegistry(node);
    await node.join([`127.0.0.1:${member?.port ?? 0}`]);
    const { services } = JSON.parse(
      readFileSync(join(root, 'packaging/config/20-services.json'), 'utf8'),
    ) as { services: readonly { service: string; port: number }[] };
    for (const { service, port } of services) {
      // Nothing listens at the port of the sample: its instances are there, and critical.
      const found = await waitFor(() => registry.resolve(service, { healthy: false })[0], {
        describe: `${service} is known`,
      });
      expect(found).toMatchObject({ port, zone: 'rack-1', node: member?.name });
    }
  });
});
