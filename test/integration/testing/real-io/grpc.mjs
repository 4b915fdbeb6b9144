// Each server offers a gRPC service, and calls it by name: with a single answer, and with a stream of answers.
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { promisify } from 'node:util';
import { registerResolver } from 'folkmoot/grpc';
import { createRegistry } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';
import { playTwice } from './play-twice.mjs';

const encode = (text) => Buffer.from(text);
const decode = (bytes) => bytes.toString();
const method = (name, responseStream) => ({
  path: `/test.Names/${name}`,
  requestStream: false,
  responseStream,
  requestDeserialize: decode,
  responseSerialize: encode,
});
const service = { one: method('One', false), many: method('Many', true) };

async function serve(node, registry) {
  const server = new Server();
  server.addService(service, {
    one: (_call, answer) => answer(null, node.name),
    many(call) {
      for (const part of [1, 2, 3]) setTimeout(() => call.write(`${part}`), part * 100);
      setTimeout(() => call.end(), 400);
    },
  });
  await promisify(server.bindAsync.bind(server))('0.0.0.0:80', ServerCredentials.createInsecure());
  await registry.serve('names', server);
}

function connect(node, registry) {
  // The schemes and the pool of connections are module variables of grpc-js, which the servers share.
  registerResolver(registry, { scheme: node.name });
  const options = { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_http_proxy': 0 };
  const client = new Client(`${node.name}:///names`, credentials.createInsecure(), options);
  const callOf = ({ path }) => [path, encode, decode, 'hi', { deadline: Date.now() + 2_000 }];
  const one = () => promisify(client.makeUnaryRequest.bind(client))(...callOf(service.one));
  const many = () => client.makeServerStreamRequest(...callOf(service.many)).toArray();
  const failure = ({ code }) => `status ${code}`;
  return async () => ({
    one: await one().catch(failure),
    many: await many().then(String, failure),
  });
}

async function play(schedule) {
  const history = [];
  const options = { nodes: schedule.nodes, seed: schedule.seed, waitForIo: true };
  const cluster = await startCluster(options, async (node) => {
    const registry = await createRegistry(node);
    await serve(node, registry);
    const ask = connect(node, registry);
    setInterval(
      async () => history.push({ ...(await ask()), by: node.name, at: Date.now() }),
      2_000,
    );
    return ask;
  });
  try {
    await cluster.run(3_000);
    await cluster.play(schedule);
    await cluster.settle({ quietMs: 0 });
    for (const name of cluster.names) if (!cluster.isRunning(name)) cluster.restart(name);
    await cluster.settle({ quietMs: 30_000 });
    for (const name of cluster.names) {
      const { one, many } = await cluster.call(name, (ask) => ask());
      const isWell = cluster.names.includes(one) && many === '1,2,3';
      if (!isWell) cluster.fail(`${name} gets the answers ${JSON.stringify({ one, many })}`);
    }
    return history;
  } finally {
    cluster.close();
  }
}

await playTwice({ nodes: 3, waitSecondsMax: 10 }, play);
