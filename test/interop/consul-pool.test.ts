/** Folkmoot nodes and agents as clients in the gossip pool of a real Consul server. */
// @module-tag long

import { join } from 'node:path';

import { createNode } from 'folkmoot';
import type { FolkmootNode, NodeOptions } from 'folkmoot';
import { connectConsul } from 'folkmoot/consul';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { Child } from '../support/processes/child.ts';
import { consulPeer, ConsulServer } from '../support/servers/consul-server.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { freePort } from '../support/machine/ports.ts';
import { offeringProcess, resolved } from '../support/contracts/registry-contract.ts';
import { folderUntil } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

const { status, version, reason } = consulPeer ?? {};
const encryptKey = Buffer.alloc(32, 7).toString('base64');
const dc1 = { datacenter: 'dc1' };
const token = '00000000-0000-4000-8000-000000000001';

describe.skipIf(status !== 'ready')(`Consul's pool (${version ?? reason ?? 'not set up'})`, () => {
  let consul: ConsulServer;
  let lan: string;
  let wanPort: number;

  beforeAll(async () => {
    wanPort = await freePort('127.0.0.1');
    consul = await ConsulServer.start({ gossipKey: encryptKey, wanPort });
    lan = `127.0.0.1:${consul.lanPort}`;
    // Only the permissions that the documentation of `token` asks for.
    const Rules = 'service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }';
    const Policies = [{ Name: 'services' }];
    await consul.put('acl/policy', { Name: 'services', Rules });
    await consul.put('acl/token', { SecretID: token, Policies });
  }, 60_000);

  afterAll(() => consul[Symbol.asyncDispose]());

  const member = (name: string, options: NodeOptions = {}): Promise<FolkmootNode> =>
    createNode({ name, bind: '127.0.0.1:0', encryptKey, consul: dc1, logger: false, ...options });

  const health = async (name: string): Promise<string | undefined> => {
    const checks = (await consul.get(`health/node/${name}`)) as readonly Check[];
    return checks.find(({ CheckID }) => CheckID === 'serfHealth')?.Status;
  };

  const becomes = (name: string, expected: string | undefined): Promise<true> =>
    waitFor(async () => (await health(name)) === expected, {
      describe: `serfHealth of ${name} is ${expected}`,
      deadlineMs: 60_000,
    });

  const refusalOf = async (
    name: string,
    address: string,
    options: NodeOptions,
  ): Promise<string> => {
    await using node = await member(name, options);
    const refused = await node.join([address]).catch((error: unknown) => error);
    expect(refused).toMatchObject({ code: 'ERR_JOIN' });
    expect([...node.members.keys()]).toEqual([name]);
    return String(refused);
  };

  it('has a node in the catalog from its join to its leave', async () => {
    await using node = await member('web-1', { tags: { zone: 'a' } });
    await node.join([lan]);
    expect(node.members.get('consul-1')?.tags.get('role')).toBe('consul');
    await becomes('web-1', 'passing');
    const id = node.local.tags.get('id');
    expect(await consul.get('catalog/node/web-1')).toMatchObject({
      Node: { ID: id, Address: '127.0.0.1', Datacenter: 'dc1' },
    });
    await node.setTags({ zone: 'b' });
    expect(node.local.tags.get('zone')).toBe('b');
    expect(node.local.tags.get('id')).toBe(id);
    await node.leave();
    await becomes('web-1', undefined);
    expect(await consul.get('catalog/node/web-1')).toBeNull();
  });

  it('follows the life of an agent, which is the same node after a restart', async () => {
    const config = { consul_datacenter: 'dc1', encrypt_key: encryptKey };
    await using agent = await startFolkmootAgent({ name: 'db-1', config, flags: [`-join=${lan}`] });
    await becomes('db-1', 'passing');
    const before = await consul.get('catalog/node/db-1');
    await agent.kill();
    await becomes('db-1', 'critical');
    agent.start();
    await becomes('db-1', 'passing');
    const { Node } = before as { readonly Node: { readonly ID: string } };
    expect(await consul.get('catalog/node/db-1')).toMatchObject({ Node: { ID: Node.ID } });
  });

  it('has the services of a node, with the same health', async () => {
    const options = { url: consul.url, token };
    const instances = (query = ''): Promise<unknown> => consul.get(`health/service/api${query}`);
    await using node = await member('api-1');
    await node.join([lan]);
    const registry = await connectConsul({ ...options, node, ttlMs: 2_000, logger: false });
    const run = () => ({ status: 'warning' as const, output: 'slow' });
    const checks = [{ name: 'ready', run }];
    const api = await registry.register({ service: 'api', port: 1, tags: ['v1'], checks });
    await waitFor(async () => {
      expect(await instances()).toMatchObject([
        {
          Node: { Node: 'api-1', ID: node.local.tags.get('id') },
          Service: { Address: '127.0.0.1', Port: 1, Tags: ['v1'] },
          Checks: expect.arrayContaining([
            expect.objectContaining({ CheckID: 'serfHealth', Status: 'passing' }),
            expect.objectContaining({ Name: 'ready', Status: 'warning', Output: 'slow' }),
          ]),
        },
      ]);
      return true;
    });
    await api.update({ checks: [] });
    await api.maintenance(true);
    expect(await instances('?passing')).toEqual([]);
    await api.maintenance(false);
    expect(await instances('?passing')).toMatchObject([{ Service: { Port: 1 } }]);

    // Simulate a snapshot restore: an old port, a service that was deregistered since, and a service of an earlier
    // process.
    const [{ Service }] = (await instances()) as [{ readonly Service: { Meta: object } }];
    const earlier = { ID: 'api-1/earlier', Meta: { ...Service.Meta, 'folkmoot-epoch': '1000' } };
    for (const older of [{ Port: 9 }, { ID: 'api-1/gone' }, earlier]) {
      const at = { Node: 'api-1', Address: '127.0.0.1', SkipNodeUpdate: true };
      expect(
        await consul.put('catalog/register', { ...at, Service: { ...Service, ...older } }),
      ).toBe(200);
    }
    await waitFor(async () => {
      expect(await instances()).toMatchObject([{ Service: { ID: 'api-1/api', Port: 1 } }]);
      return true;
    });

    const other = { name: 'api-2', bind: '127.0.0.1:0', encryptKey, consul: dc1 };
    const service = { service: 'api', port: 2 };
    const setting = { module: 'folkmoot/consul', open: 'connectConsul', options, service };
    const args = [offeringProcess, JSON.stringify({ ...setting, member: other, join: [lan] })];
    await using child = new Child({ command: process.execPath, args });
    await resolved(registry, 'api', 2);
    await child.kill();
    await resolved(registry, 'api', 1);
    expect(await instances()).toHaveLength(2);

    await node.leave();
    await waitFor(async () => {
      expect(await instances()).toMatchObject([{ Node: { Node: 'api-2' } }]);
      return true;
    });
  });

  it('keeps the services of a shared node when another of its processes connects', async () => {
    const folder = folderUntil(onTestFinished);
    const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
    const shared = { bind, sharedSocket: join(folder, 'node.sock') };
    const options = { url: consul.url, token, logger: false } as const;
    await using first = await member('host-1', shared);
    await first.join([lan]);
    await using offering = await connectConsul({ ...options, node: first });
    await offering.register({ service: 'shop', port: 1 });
    const stored = (): Promise<unknown> => consul.get('catalog/service/shop');
    const before = await stored();
    expect(before).toMatchObject([{ Node: 'host-1', CreateIndex: expect.any(Number) as number }]);

    await using second = await member('host-1', shared);
    await using reading = await connectConsul({ ...options, node: second });
    // A service that was deregistered and written again would have another `CreateIndex`.
    expect(await stored()).toEqual(before);
    expect(reading.resolve('shop')).toMatchObject([{ node: 'host-1', port: 1 }]);
  });

  it('is not joined by mistake, and the error names the cause', async () => {
    const far = { consul: { datacenter: 'dc2' } };
    expect(await refusalOf('far', lan, far)).toContain(
      "its member consul-1 is in Consul's datacenter 'dc1', this node in 'dc2'",
    );
    const apart = { consul: { ...dc1, segment: 'alpha' } };
    expect(await refusalOf('apart', lan, apart)).toContain(
      "its member consul-1 is in Consul's segment '', this node in 'alpha'",
    );
    expect(await refusalOf('wide', `127.0.0.1:${wanPort}`, {})).toContain('WAN pool');
    const other = { encryptKey: Buffer.alloc(32, 8) };
    expect(await refusalOf('other', lan, other)).toContain('different keys');
    expect(await refusalOf('plain', lan, { encryptKey: undefined })).toContain('different keys');
    const names = ((await consul.get('catalog/nodes')) as readonly Entry[]).map(({ Node }) => Node);
    expect(names).not.toEqual(
      expect.arrayContaining([expect.stringMatching(/^(far|apart|wide|other|plain)$/)]),
    );
  });
});

interface Check {
  readonly CheckID: string;
  readonly Status: string;
}

interface Entry {
  readonly Node: string;
}
