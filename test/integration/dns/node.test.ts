/** The DNS port of an embedded node follows its members and services, and closes with the node. */
// @module-tag long

import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveDns } from 'folkmoot/dns';
import { createRegistry } from 'folkmoot/registry';
import { waitFor } from '../../support/results/wait-for.ts';

let node: FolkmootNode;

beforeEach(async () => {
  node = await createNode({ name: 'n1', bind: '127.0.0.1:0' });
});

afterEach(() => node.shutdown());

const listen = '127.0.0.1:0';

function resolverAt(server: Awaited<ReturnType<typeof serveDns>>): Resolver {
  const resolver = new Resolver();
  resolver.setServers([formatAddress(server.address)]);
  return resolver;
}

it('the DNS port finds members, and the services of the registry that is open', async () => {
  const registry = await createRegistry(node);
  const resolver = resolverAt(await serveDns(node, { listen, domains: ['consul'] }));
  await registry.register({ service: 'web', address: '127.0.0.7', port: 80 });
  expect(await resolver.resolve4('web.service.consul')).toEqual(['127.0.0.7']);
  expect(await resolver.resolve4('n1.node.consul')).toEqual(['127.0.0.1']);
});

it('the DNS port follows members that join and leave', async () => {
  const resolver = resolverAt(await serveDns(node, { listen }));
  const ask = () => resolver.resolve4('n2.node.folkmoot').catch(() => []);
  await using other = await createNode({ name: 'n2', bind: listen, logger: false });
  await other.join([formatAddress(node.address)]);
  await waitFor(() => node.members.has('n2'));
  expect(await ask()).toEqual(['127.0.0.1']);
  await other.leave();
  await waitFor(async () => (await ask()).length === 0);
});

it('the DNS port opens the registry if none is open, and closes with the node', async () => {
  const server = await serveDns(node, { listen });
  await expect(createRegistry(node)).rejects.toMatchObject({ code: 'ERR_STATE' });
  expect(await resolverAt(server).resolve4('n1.node.folkmoot')).toEqual(['127.0.0.1']);
  const { ip, port } = server.address;
  await node.shutdown();
  const isRefused = async (): Promise<boolean> => {
    const socket = connect(port, ip);
    const refused = once(socket, 'connect').then(
      () => false,
      () => true,
    );
    return refused.finally(() => socket.destroy());
  };
  await waitFor(isRefused, { describe: 'nobody answers any more' });
});
