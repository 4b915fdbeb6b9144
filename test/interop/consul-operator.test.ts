/** What an operator does to a service in a real Consul outlasts the changes of the service's owner. */
// @module-tag long

import { once } from 'node:events';

import { connectConsul } from 'folkmoot/consul';
import { expect, it } from 'vitest';

import { consulPeer, ConsulServer, consulToken } from '../support/servers/consul-server.ts';
import { keptWarnings } from '../support/results/kept-log.ts';
import { waitFor } from '../support/results/wait-for.ts';

interface Listed {
  readonly Node: { readonly Node: string; readonly Address: string };
  readonly Service: { readonly Tags: readonly string[] };
  readonly Checks: readonly {
    readonly Name: string;
    readonly Status: string;
    readonly Notes: string;
  }[];
}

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

it.skipIf(consulPeer?.status !== 'ready')(
  'a check that times out keeps the tags that another tool has overridden, but new tags replace them',
  async () => {
    const acl = `primary_datacenter = "dc1" acl { enabled = true default_policy = "allow" tokens { master = "${consulToken}" } }`;
    await using consul = await ConsulServer.start({ open: true, flags: [`-hcl=${acl}`] });
    await using owner = await connectConsul({ url: consul.url, name: 'a', logger: false });
    let hangs = false;
    const run = (signal: AbortSignal) => !hangs || once(signal, 'abort').then(() => false);
    const checks = [{ name: 'ping', run, intervalMs: 200 }];
    const db = await owner.register('db', {
      port: 5_432,
      tags: ['replica'],
      enableTagOverride: true,
      checks,
    });
    const listed = async () => ((await consul.get('health/service/db')) as [Listed])[0];
    const reaches = (status: string) =>
      waitFor(async () =>
        (await listed()).Checks.some(({ Name, Status }) => Name === 'ping' && Status === status),
      );
    const agentTags = async () =>
      ((await consul.get('agent/service/a/db')) as Listed['Service']).Tags;
    await reaches('passing');

    const { Node, Service } = await listed();
    const overridden = { ...Service, Tags: ['primary'] };
    const entry = {
      Node: Node.Node,
      Address: Node.Address,
      SkipNodeUpdate: true,
      Service: overridden,
    };
    expect(await consul.put('catalog/register', entry)).toBe(200);
    // The agent adopts the tags at its next full sync, which a new token starts at once.
    expect(await consul.put('agent/token/agent', { Token: consulToken })).toBe(200);
    await waitFor(async () => (await agentTags()).join() === 'primary');

    hangs = true;
    await reaches('critical');
    // Other owners need the remark, or instances that time out at the same moment would all stay out.
    await waitFor(async () =>
      (await listed()).Checks.some(({ Notes }) => Notes.includes('(timed out)')),
    );
    hangs = false;
    await reaches('passing');
    expect([await agentTags(), (await listed()).Service.Tags]).toEqual([['primary'], ['primary']]);

    await db.update({ tags: ['standby'] });
    await waitFor(async () => (await agentTags()).join() === 'standby');
  },
);
