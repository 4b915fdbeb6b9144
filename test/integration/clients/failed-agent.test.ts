/** An agent announces servers that run beside it. No client cuts its connection when only the agent dies. */
// @module-tag long

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { registerResolver } from 'folkmoot/grpc';
import { RegistryAgent } from 'folkmoot/http';
import { createSocket } from 'folkmoot/net';
import type { ServiceReader } from 'folkmoot/net';
import { createObserver } from 'folkmoot/observer';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { request } from 'undici';
import { expect, it, onTestFinished } from 'vitest';

import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const ip = '127.0.0.1';
const toBytes = (words: string): Buffer => Buffer.from(words);
const options = { silenceMs: 250 };

/** An HTTP and a gRPC server that answer only when they are told to. */
async function patientServers() {
  const answers: (() => void)[] = [];
  const web = createServer((_, response) => answers.push(() => response.end('rows')));
  await once(web.listen(0, ip), 'listening');
  const rpc = new Server();
  const ask = (_: unknown, answer: (error: null, text: string) => void) =>
    answers.push(() => answer(null, 'rows'));
  rpc.register('/db/Ask', ask, toBytes, String, 'unary');
  const rpcPort = await new Promise((resolve) => {
    rpc.bindAsync(`${ip}:0`, ServerCredentials.createInsecure(), (_, port) => resolve(port));
  });
  onTestFinished(() => {
    web.close().closeAllConnections();
    rpc.forceShutdown();
  });
  const services = [
    { service: 'web', port: (web.address() as AddressInfo).port },
    { service: 'rpc', port: rpcPort },
  ];
  return { answers, services };
}

let schemes = 0;

/** Sends one request with each client. Each promise resolves to the answer, or to the error's message. */
function askAll(registry: ServiceReader): Promise<string>[] {
  const url = 'http://web.service.folkmoot/';
  const dispatcher = registryDispatcher(registry, options);
  const agent = new RegistryAgent(registry, options);
  const socket = createSocket(registry, 'web', options).connect();
  socket.write('GET / HTTP/1.0\r\n\r\n');
  const scheme = `failed-agent-${(schemes += 1)}`;
  registerResolver(registry, { scheme, ...options });
  const client = new Client(`${scheme}:///rpc`, credentials.createInsecure());
  onTestFinished(async () => {
    for (const one of [agent, socket]) one.destroy();
    client.close();
    await dispatcher.destroy();
  });
  return [
    request(url, { dispatcher, method: 'POST' }).then(({ body }) => body.text()),
    new Promise<IncomingMessage>((resolve, reject) => {
      get(url, { agent }, resolve).on('error', reject);
    }).then(text),
    text(socket).then((response) => response.slice(-4)),
    new Promise<string>((resolve, reject) => {
      client.makeUnaryRequest('/db/Ask', toBytes, String, 'query', (error, answer) =>
        error ? reject(error) : resolve(answer ?? ''),
      );
    }),
  ].map((answer) => answer.catch(String));
}

it('requests outlive a killed agent and its restart, but not a frozen machine', async () => {
  await using node = await embed('app');
  const registry = await createRegistry(node);
  const flags = [`-join=${at(node)}`];
  const [well, frozen] = [await patientServers(), await patientServers()];
  const agentOf = (tag: string, { services }: typeof well) =>
    startFolkmootAgent({
      flags,
      config: { services: services.map((one) => ({ ...one, tags: [tag] })) },
    });
  await using witness = await startFolkmootAgent({ flags: [...flags, '-registry'] });
  await using observer = await createObserver({ address: witness.rpcAddress });
  const readers = [registry, observer.registry];
  const offered = (tag: string) =>
    Promise.all(readers.flatMap((one) => ['web', 'rpc'].map((name) => one.waitFor(name, { tag }))));

  await using killed = await agentOf('well', well);
  await offered('well');
  const sound = readers.flatMap(askAll);
  await waitFor(() => well.answers.length === sound.length);
  await killed.kill();
  await waitFor(() => readers.every((one) => one.resolve('web').length === 0));

  // These requests are cut later than the others would have been.
  await using stopped = await agentOf('frozen', frozen);
  await offered('frozen');
  const hung = readers.flatMap(askAll);
  await waitFor(() => frozen.answers.length === hung.length);
  stopped.signal('SIGSTOP');
  for (const outcome of await Promise.all(hung)) expect(outcome).toContain('is lost');
  await stopped.kill();

  killed.start();
  await offered('well');
  for (const answer of well.answers) answer();
  expect(await Promise.all(sound)).toEqual(sound.map(() => 'rows'));
});
