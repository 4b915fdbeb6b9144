/** The Consul backend passes the same tests against Folkmoot's Consul-compatible port as against Consul. */
// @module-tag long

import { sharedConsulTests } from '../support/contracts/consul-contract.ts';
import { ConsulPortAgent } from '../support/agents/consul-port-agent.ts';
import { describeRegistry } from '../support/contracts/registry-contract.ts';
import { consulFixture } from '../support/servers/server-fixtures.ts';

let agent: ConsulPortAgent;

describeRegistry({
  title: "Folkmoot's port for Consul's clients",
  start: async () => consulFixture((agent = await ConsulPortAgent.start())),
  hasServer: true,
  // The backend repeats the id in each check, and all of that must fit into one record of the agent.
  wideIdLength: 150,
  also: (registries) => sharedConsulTests(() => agent, registries),
});
