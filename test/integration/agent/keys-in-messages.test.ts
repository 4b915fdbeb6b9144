/** An operator knows configuration keys, so an agent's messages name those and not the options of the API. */
// @module-tag long

import { expect, it } from 'vitest';

import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';

it('an agent names the key of each limit that refuses a service', async () => {
  const config = {
    registry: true,
    registry_services_per_node_max: 1,
    registry_node_bytes_max: 1_024,
  };
  await using agent = await startFolkmootAgent({ config });
  await agent.rpc(async (client) => {
    const register = (input: object) => client.ask('folkmoot-register', input);
    await expect(register({ service: 'a', tags: ['x'.repeat(2_000)] })).rejects.toThrow(
      'registry_node_bytes_max would be exceeded',
    );
    await register({ service: 'b' });
    await expect(register({ service: 'c' })).rejects.toThrow(
      'The limit registry_services_per_node_max is 1',
    );
  });
});
