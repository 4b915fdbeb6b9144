/** Uses the package without its optional peers. A subpath that needs a peer must name it in its error. */

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { connectRpc, serveRpc } from 'folkmoot/rpc';

await import('folkmoot/machines');
await import('folkmoot/testing');
await import('folkmoot/http');
await import('folkmoot/fastify');
await import('folkmoot/metrics');

for (const runtime of ['worker', 'inline']) {
  const node = await createNode({ name: 'packed', bind: '127.0.0.1:0', profile: 'local', runtime });
  must(node.members.get('packed')?.status === 'alive', `no member with runtime ${runtime}`);
  const registry = await createRegistry(node);
  await registry.register({ service: 'packed', port: 1 });
  must(registry.resolve('packed').length === 1, `no service with runtime ${runtime}`);
  const server = await serveRpc(node, { listen: { ip: '127.0.0.1', port: 0 } });
  const client = await connectRpc({ address: formatAddress(server.address) });
  const members = await client.members();
  must(members.length === 1, `no member by RPC with runtime ${runtime}`);
  await client.close();
  await server.close();
  await node.shutdown();
}

for (const [path, peer] of [
  ['folkmoot/undici', 'undici'],
  ['folkmoot/grpc', '@grpc/grpc-js'],
  ['folkmoot/opentelemetry', '@opentelemetry/api'],
]) {
  const said = await import(path).then(() => 'nothing', String);
  must(said.includes(`'${peer}'`), `${path} does not miss ${peer}: it says ${said}`);
}
console.log('whole');

function must(condition, otherwise) {
  if (!condition) throw new Error(otherwise);
}
