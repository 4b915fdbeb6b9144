/** What an operator does to a service in a real Consul outlasts the changes of the service's owner. */
// @module-tag long

import { connectConsul } from 'folkmoot/consul';
import { expect, it } from 'vitest';

import { consulPeer, ConsulServer, consulToken } from '../support/consul-server.ts';
import { keptWarnings } from '../support/kept-log.ts';
import { waitFor } from '../support/wait-for.ts';

it.skipIf(consulPeer?.status !== 'ready')(
  "an owner's updates keep the maintenance and the checks that an operator has added",
  async () => {
    await using consul = await ConsulServer.start({ open: true });
    const { warnings, logger } = keptWarnings();
    await using owner = await connectConsul({ url: consul.url, name: 'a', ttlMs: 3_000, logger });
    const checks = [{ name: 'old', ttlMs: 600_000 }];
    const web = await owner.register('web', { port: 80, checks });
    const notes = async () => {
      const found = (await consul.get('agent/checks')) as Record<string, { Notes: string }>;
      return new Map(Object.entries(found).map(([id, { Notes }]) => [id, Notes]));
    };
    const maintenance = '_service_maintenance:a/web';
    await consul.put('agent/service/maintenance/a/web?enable=true&reason=disk');
    await consul.put('agent/check/register', { Name: 'added', ServiceID: 'a/web', TTL: '1h' });

    await web.update({ meta: { load: '2' }, checks: [] });
    await web.maintenance(true);
    await web.maintenance(false);
    const kept = await notes();
    expect([...kept.keys()].sort()).toEqual([maintenance, 'a/web/alive', 'added']);
    expect(kept.get(maintenance)).toBe('disk');
    expect(warnings.filter(({ text }) => String(text).includes('registered again'))).toEqual([]);

    // The owner's own maintenance takes the place of the operator's when that ends.
    await web.maintenance(true);
    await consul.put('agent/service/maintenance/a/web?enable=false');
    await waitFor(async () => (await notes()).get(maintenance) === 'maintenance');
    await web.maintenance(false);
    expect((await notes()).has(maintenance)).toBe(false);
  },
);

it.skipIf(consulPeer?.status !== 'ready')(
  'an owner deletes a deregistered instance that the agent has left in the catalog',
  async () => {
    await using consul = await ConsulServer.start();
    const options = { url: consul.url, token: consulToken, ttlMs: 3_000, logger: false } as const;
    await using owner = await connectConsul({ ...options, name: 'a' });
    const web = await owner.register('web', { port: 80 });
    await owner.register('web', { id: 'kept', port: 81 });
    const { Meta } = (await consul.get('agent/service/a/web')) as { Meta: object };
    // No agent cleans up this node, like one whose agent has lost the token in a crash.
    for (const service of [{ ID: 'a/web', Meta }, { ID: 'a/foreign' }]) {
      const Service = { ...service, Service: 'web' };
      const entry = { Node: 'crashed', Address: '127.0.0.1', Service };
      expect(await consul.put('catalog/register', entry)).toBe(200);
    }
    const ids = async () => {
      const listed = (await consul.get('catalog/service/web')) as { ServiceID: string }[];
      return listed.map(({ ServiceID }) => ServiceID).sort();
    };
    await web.deregister();
    await waitFor(async () => !(await ids()).includes('a/web'));
    expect(await ids()).toEqual(['a/foreign', 'a/kept']);
  },
);
