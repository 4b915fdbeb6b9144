/** What `npm run runtimes` tries on each runtime. A trial gets a `Project`, and rejects if it fails. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { root } from '../run.mjs';

const readme = readFileSync(join(root, 'README.md'), 'utf8');
const [, hello] = /^```js\n(.*?)^```$/ms.exec(readme);

export const trials = {
  "the README's first program": (project) => twoServers(project, hello, 'member-join server-'),
  '`node:http`': (project) =>
    twoServers(project, project.read('http-agent.mjs'), 'hello from web-'),
  'worker thread, registry, queries': consumer('cluster.mjs'),
  "the user's RxJS and XState": consumer('streams-and-machines.mjs'),
  '`fetch`': consumer('fetch.mjs'),
  'sockets by name': sockets,
  'sockets by name, under TLS': (project) => sockets(project, 'tls'),
  'gRPC client and server': consumer('grpc.mjs'),
  Fastify: consumer('fastify.mjs'),
  simulator: consumer('property.mjs'),
  'agent and subcommands': subcommands,
  'event handler': eventHandler,
  'script check': scriptCheck,
  'torn snapshot': tornSnapshot,
  'compaction of the snapshot': compaction,
};

/** Runs a program of `packaging/consumer`. */
function consumer(file) {
  return async (project) => {
    const program = project.start(file);
    await program.says(/^whole$/m);
    await program.succeeds();
  };
}

async function sockets(project, ...args) {
  for (const file of ['ca.pem', 'server.pem', 'server-key.pem']) {
    project.write(file, readFileSync(join(root, 'test/support/tls', file)));
  }
  const program = project.start('sockets.mjs', ...args);
  await program.says(/^whole$/m);
  await program.succeeds();
}

async function twoServers(project, code, greeting) {
  project.write('server.mjs', code);
  const [first, second] = [await freePort(), await freePort()];
  const one = project.start('server.mjs', first);
  project.start('server.mjs', second, first);
  await one.says(new RegExp(`${greeting}${second}`));
}

async function subcommands(project) {
  const { agent, ask } = await startAgent(project);
  await ask('members').says(/^tried .* alive/);
  await ask('leave').succeeds();
  await agent.succeeds();
}

async function eventHandler(project) {
  const { agent, ask } = await startAgent(project, '-event-handler=user=echo handled> handler.txt');
  await ask('event', 'deploy').succeeds();
  await agent.until('the handler to run', () => project.read('handler.txt').includes('handled'));
}

async function scriptCheck(project) {
  const script = project.isWindows ? ['cmd', '/C', 'exit 0'] : ['true'];
  const services = [{ service: 'web', port: 80, checks: [{ script, intervalMs: 1_000 }] }];
  project.write('agent.json', JSON.stringify({ registry: true, services }));
  const { ask } = await startAgent(project, '-config-file=agent.json');
  await ask('watch', 'web').says(/:80\b/);
}

/** A crash has cut off the last line. The agent must drop it before it appends. */
async function tornSnapshot(project) {
  project.write('snapshot', 'clock: 5\nalive: half 127.0.');
  const { agent, ask } = await startAgent(project, '-snapshot=snapshot');
  await ask('leave').succeeds();
  await agent.succeeds();
  const text = project.read('snapshot');
  if (text.includes('half') || !text.includes('leave'))
    throw new Error(`the snapshot is:\n${text}`);
}

async function compaction(project) {
  project.write('snapshot', 'clock: 7\n'.repeat(20_000));
  const { agent, ask } = await startAgent(project, '-snapshot=snapshot');
  await ask('event', 'deploy').succeeds();
  await agent.until('a short snapshot', () => project.read('snapshot').length < 1_000);
}

async function startAgent(project, ...flags) {
  const command = 'node_modules/folkmoot/dist/agent/main.js';
  const rpc = `-rpc-addr=127.0.0.1:${await freePort()}`;
  const agent = project.start(command, 'agent', '-node=tried', '-bind=127.0.0.1:0', rpc, ...flags);
  await agent.says(/Log data will now stream/);
  return { agent, ask: (name, ...args) => project.start(command, name, rpc, ...args) };
}

export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}
