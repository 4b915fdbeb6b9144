/** Checks the package's types in a project that has none of the optional peers. */

import { createNode, defineEvent, FolkmootError, formatAddress } from 'folkmoot';
import type { FolkmootNode, NodeOptions } from 'folkmoot';
import { serveDns } from 'folkmoot/dns';
import { RegistryAgent, RegistryHttpsAgent } from 'folkmoot/http';
import { memberMachine } from 'folkmoot/machines';
import { metricsText } from 'folkmoot/metrics';
import { createRegistry, defineService } from 'folkmoot/registry';
import type { Registry, ServiceInstance } from 'folkmoot/registry';
import { connectRpc, serveRpc } from 'folkmoot/rpc';
import type { RpcClient } from 'folkmoot/rpc';
import { createSimulation, startCluster } from 'folkmoot/testing';

const deployed = defineEvent('deployed', {
  encode: (build: number) => Uint8Array.of(build),
  decode: ([build = 0]) => build,
});

export async function embed(options: NodeOptions): Promise<FolkmootNode> {
  const node = await createNode({ ...options, profile: 'local' });
  node.member$.subscribe(({ kind, members }) => {
    for (const { name, tags } of members) console.log(kind, name, tags.get('role'));
  });
  node.on(deployed).subscribe(({ payload }) => {
    payload.toFixed();
  });
  return node;
}

export async function offer(node: FolkmootNode): Promise<readonly ServiceInstance[]> {
  const registry: Registry = await createRegistry(node);
  await registry.register({ service: 'web', port: 80, checks: [{ http: '/health' }] });
  new RegistryAgent(registry, { strategy: 'zone-first' }).destroy();
  new RegistryHttpsAgent(registry).destroy();
  return registry.resolve(defineService('web'));
}

export async function scrape(node: FolkmootNode): Promise<string> {
  const { contentType, text } = await metricsText(node, 'text/plain');
  return `${contentType}\n${text}`;
}

export async function ask(node: FolkmootNode): Promise<number> {
  const server = await serveRpc(node, { listen: { ip: '127.0.0.1', port: 0 } });
  const client: RpcClient = await connectRpc({ address: formatAddress(server.address) });
  const members = await client.members();
  await client.close();
  await server.close();
  return members.length;
}

export async function answer(node: FolkmootNode): Promise<number> {
  await using dns = await serveDns(node, { listen: '127.0.0.1:0', domains: ['consul'] });
  return dns.address.port;
}

export async function tested(): Promise<string | undefined> {
  const cluster = await startCluster({ nodes: 3 }, ({ name }) => name);
  return cluster.apps.get('n1');
}

/** Each of these calls must be a type error. If a type became `any`, they would compile. */
export function refuse(node: FolkmootNode, error: unknown): void {
  // @ts-expect-error There is no such profile.
  void createNode({ profile: 'fast' });
  // @ts-expect-error A port is a number.
  void createRegistry(node).then((registry) => registry.register({ service: 'web', port: '80' }));
  // @ts-expect-error It resolves to a list of members.
  void connectRpc({}).then((client) => client.members().then((members) => members.status));
  // @ts-expect-error There is no such code.
  if (FolkmootError.is(error) && error.code === 'ERR_NO_SUCH') throw error;
}

export const known = [memberMachine.id, createSimulation];
