/** Abandons each kind of wait many times, and prints how many promises and signals each call has left on the heap. */

import { once } from 'node:events';
import { get } from 'node:http';
import { createServer } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promiseHooks } from 'node:v8';

import { Client, credentials } from '@grpc/grpc-js';
import { createNode } from 'folkmoot';
import { registerResolver } from 'folkmoot/grpc';
import { RegistryAgent } from 'folkmoot/http';
import { createSocket } from 'folkmoot/net';
import { createRegistry } from 'folkmoot/registry';
import { connectRpc } from 'folkmoot/rpc';
import { registryDispatcher } from 'folkmoot/undici';
import { request } from 'undici';

const calls = 30;
const url = 'http://db.service.folkmoot/';
const bytes = (value) => value;

const silent = createServer((socket) => socket.resume().on('error', () => undefined));
await once(silent.listen(0, '127.0.0.1'), 'listening');
const address = `127.0.0.1:${silent.address().port}`;

const isReady = process.argv[2] === 'ready';
const node = await createNode({
  bind: '127.0.0.1:0',
  logger: false,
  ...(!isReady && { seeds: [address], minMembers: 2 }),
});
const registry = await createRegistry(node);
const registration = await registry.register('web', { port: 80 });
registerResolver(registry);
const channel = new Client('folkmoot:///db', credentials.createInsecure(), {
  'grpc.enable_http_proxy': 0,
});
const callGrpc = () =>
  new Promise((resolve) => channel.makeUnaryRequest('/db/Get', bytes, bytes, Buffer.of(), resolve));
// grpc-js retains all calls until the first answer of its resolver, as it does with DNS.
await callGrpc();

function clients(how, options) {
  const dispatcher = registryDispatcher(registry, options);
  const agent = new RegistryAgent(registry, options);
  return {
    [`undici ${how}`]: (signal) => request(url, { dispatcher, signal }),
    [`node:http ${how}`]: (signal) => once(get(url, { agent, signal }), 'response'),
    [`node:net ${how}`]: (signal) => {
      const socket = createSocket(registry, 'db', options).connect(0);
      return once(socket, 'connect', { signal }).finally(() => socket.destroy());
    },
  };
}

const aborted = {
  'node.ready': (signal) => node.ready({ signal }),
  'node.setTags': (signal) => node.setTags({}, { signal }),
  'node.follow': (signal) => node.follow(() => undefined, { signal }),
  'registry.ready': (signal) => registry.ready({ signal }),
  'registry.waitFor': (signal) => registry.waitFor('db', { signal }),
  'registration.drain': (signal) => registration.drain({ graceMs: 600_000, signal }),
  connectRpc: (signal) => connectRpc({ address, signal }),
  ...clients('when aborted', { connectTimeoutMs: 600_000, waitMs: 600_000 }),
};

const timedOut = {
  ...clients('at its timeout', { connectTimeoutMs: 1, waitMs: 1 }),
  gRPC: callGrpc,
};

async function leftPerCall(wait, isAborted) {
  const references = [];
  const stop = promiseHooks.onInit((promise) => references.push(new WeakRef(promise)));
  const abandon = async () => {
    const caller = new AbortController();
    references.push(new WeakRef(caller.signal));
    const waiting = Promise.allSettled([wait(caller.signal)]);
    // A round trip to the engine lets the call get as far as it can.
    await node.stats();
    await nextTurn();
    if (isAborted) caller.abort();
    const [{ reason }] = await waiting;
    if (reason && reason.name !== 'AbortError' && reason.code !== 'ERR_NO_INSTANCE') throw reason;
  };
  for (let call = 0; call < calls; call++) await abandon();
  stop();
  // An operation outlives its aborted wait, such as the broadcast of a drain. So wait until it has ended.
  for (const late = AbortSignal.timeout(5_000); ;) {
    await node.stats();
    await nextTurn();
    globalThis.gc();
    const count = Math.floor(references.filter((one) => one.deref()).length / calls);
    if (count === 0 || late.aborted) return count;
  }
}

const left = {};
for (const [name, wait] of Object.entries({ ...aborted, ...timedOut }))
  left[name] = await leftPerCall(wait, name in aborted);
console.log(JSON.stringify({ isReady: node.isReady, left }));
process.exit();
