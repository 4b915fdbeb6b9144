/** The registry on a real Consul: the contract of all backends, and the exchange of entries with other software. */

import { randomUUID } from 'node:crypto';

import { connectConsul } from 'folkmoot/consul';
import type { ConsulOptions } from 'folkmoot/consul';
import type { Registry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { sharedConsulTests } from '../support/contracts/consul-contract.ts';
import {
  consulPeer,
  ConsulServer,
  consulToken as token,
} from '../support/servers/consul-server.ts';
import { keptWarnings } from '../support/results/kept-log.ts';
import { describeRegistry, resolved } from '../support/contracts/registry-contract.ts';
import type { RegistryFixture } from '../support/contracts/registry-contract.ts';
import { consulFixture } from '../support/servers/server-fixtures.ts';
import { waitFor } from '../support/results/wait-for.ts';

const { status, version, reason } = consulPeer ?? {};
let consul: ConsulServer;

describeRegistry({
  title: `Consul (${version ?? reason ?? 'not set up'})`,
  start: startFixture,
  hasServer: true,
  skip: status !== 'ready',
  also: (registries) => {
    sharedConsulTests(() => consul, registries);

    it.concurrent(
      'a registry on Consul skips a service of others that Consul cannot be asked for',
      async () => {
        await consul.put('agent/service/register', {
          ID: 'slashed',
          Name: '/api/orders',
          Port: 80,
        });
        await waitFor(
          async () => '/api/orders' in ((await consul.get('catalog/services')) as object),
        );
        const { warnings, logger } = keptWarnings();
        await using reader = await connect({ logger });
        expect(reader.resolve('consul')).toHaveLength(1);
        expect(warnings).toMatchObject([{ key: '/api/orders' }]);
        await consul.put('agent/service/deregister/slashed');
      },
    );

    it.concurrent(
      'a registry on Consul needs only the token permissions that the manual lists',
      async () => {
        await using owner = await connect({ token: await tokenFor('write') });
        await owner.register({ service: 'least', port: 80 });
        expect(await resolved(registries().b, 'least', 1)).toMatchObject([
          { address: '127.0.0.1' },
        ]);
      },
    );

    it('a registry on Consul reports a refused registration, and stores nothing of it', async () => {
      const { a } = registries();
      const url = consul.url;
      const reading = await connect({ token: await tokenFor('read') });
      const refused = reading.register({ service: 'refused', port: 1 });
      await expect(refused).rejects.toMatchObject({ code: 'ERR_BACKEND' });
      expect(reading.resolve('refused', { healthy: false })).toEqual([]);
      expect(reading.registrations.size).toBe(0);
      await reading.close();
      const stranger = connectConsul({ url, name: 'stranger', logger: false, token: 'wrong' });
      await expect(stranger).rejects.toMatchObject({ code: 'ERR_BACKEND' });
      const nobody = connectConsul({ url: 'http://127.0.0.1:1', connectTimeoutMs: 300 });
      await expect(nobody).rejects.toMatchObject({ code: 'ERR_BACKEND_CONNECTION' });
      expect(a.services.has('refused')).toBe(false);
    });
  },
});

/** A new token with this right on all services, which can read nodes too. */
async function tokenFor(right: 'read' | 'write'): Promise<string> {
  const Rules = `service_prefix "" { policy = "${right}" } node_prefix "" { policy = "read" }`;
  const SecretID = randomUUID();
  await consul.put('acl/policy', { Name: right, Rules });
  await consul.put('acl/token', { SecretID, Policies: [{ Name: right }] });
  return SecretID;
}

function connect(more: ConsulOptions): Promise<Registry> {
  return connectConsul({ url: consul.url, token, logger: false, ...more });
}

async function startFixture(): Promise<RegistryFixture> {
  consul = await ConsulServer.start();
  return consulFixture(consul);
}
