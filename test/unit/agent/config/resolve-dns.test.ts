/** The addresses and names of an agent's DNS port, from its configuration and the defaults. */

import { expect, it } from 'vitest';

import type { AgentConfig } from '../../../../src/agent/config/agent-config.ts';
import { resolveDns } from '../../../../src/agent/config/resolve-dns.ts';

const listen = { ip: '127.0.0.1', port: 8_600 };

it.each<[AgentConfig, object]>([
  [{}, { domains: ['folkmoot'], datacenter: 'dc1', ttl: 1 }],
  [
    { dnsDomain: ['Consul', 'fleet.example.'], datacenter: 'DC2', dnsTtlMs: 1_500 },
    { domains: ['consul', 'fleet.example'], datacenter: 'dc2', ttl: 2 },
  ],
])('the configuration %o resolves to the expected DNS zone', (config, zone) => {
  const merged = { config, origin: () => 'a.json', originOf: String };
  expect(resolveDns(merged, listen)).toEqual({ listen, zone });
  expect(resolveDns(merged, undefined)).toBeUndefined();
});
