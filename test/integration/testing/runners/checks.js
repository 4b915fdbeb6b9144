/** Tests that every runner must pass. `fakeTimers` and `realTimers` switch the runner's own fake timers. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { Socket } from 'node:net';
import timers, { setTimeout as importedPause } from 'node:timers/promises';
import { createNode, formatAddress } from 'folkmoot';
import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';
import { connectRpc, serveRpc } from 'folkmoot/rpc';
import { startCluster } from 'folkmoot/testing';

const globals = () => [
  ...['setTimeout', 'setImmediate', 'queueMicrotask', 'fetch', 'Date'].map(
    (name) => globalThis[name],
  ),
  ...[
    [Date, 'now'],
    [Math, 'random'],
    [performance, 'now'],
    [process, 'nextTick'],
    [Socket.prototype, 'connect'],
    [timers, 'setTimeout'],
  ].map(([owner, name]) => owner[name]),
];

async function serveName(node) {
  const registry = await createRegistry(node);
  const server = createServer((_, response) => response.end(node.name));
  await (
    await registry.serve('web', server.listen(0), { drainGraceMs: 10 })
  ).registered;
  return registry;
}

async function simulate() {
  const cluster = await startCluster({ nodes: ['a', 'b'], seed: 1, trace: 'hash' }, serveName);
  await cluster.run(3_000);
  const answer = await cluster.call('a', async (registry) => {
    await timers.setTimeout(20_000);
    await new Promise((resolve) => queueMicrotask(resolve));
    const { port } = registry.resolve('web').find(({ node }) => node === 'b');
    return (await fetch(`http://b:${port}/`)).text();
  });
  assert.equal(answer, 'b');
  const began = cluster.now;
  await cluster.stop('b');
  assert.ok(cluster.now - began < 10_000, 'the drain has waited in virtual time');
  assert.equal(cluster.node('a').members.get('b').status, 'left');
  return cluster.traceHash();
}

async function useRealNodes() {
  const options = { bind: '127.0.0.1:0', tags: { role: 'web' }, logger: false };
  const a = await createNode({ ...options, name: 'a' });
  const b = await createNode({ ...options, name: 'b', seeds: [formatAddress(a.address)] });
  const inline = await createNode({ ...options, name: 'inline', runtime: 'inline' });
  try {
    await b.ready();
    await b.setTags(b.members.get('a').tags);
    await b.setTags(b.local.tags);
    assert.equal(b.local.tags.get('role'), 'web');
    a.answer('echo', (payload) => payload);
    const { responses } = await b.query('echo', 'hi', { nodes: ['a'], tags: { role: 'w.b' } })
      .summary;
    assert.equal(responses.length, 1);
    await serveName(a);
    const registry = await createRegistry(b);
    await registry.waitFor('web');
    const [response] = await once(
      get('http://web.service.folkmoot/', { agent: new RegistryAgent(registry) }),
      'response',
    );
    assert.equal(String(await response.toArray()), 'a');
    await inline.emit('hello');
    const { address } = await serveRpc(a, { listen: '127.0.0.1:0' });
    const client = await connectRpc({ address: formatAddress(address) });
    assert.equal((await client.members()).length, 2);
    await client.close();
    const taken = createNode({ ...options, bind: formatAddress(a.address), runtime: 'inline' });
    await assert.rejects(taken, ({ details }) => details.reason === 'EADDRINUSE');
  } finally {
    await Promise.all([a.stop(), b.stop(), inline.shutdown()]);
  }
}

export function defineChecks({ test, fakeTimers, realTimers }) {
  const leavingGlobals = async (work) => {
    const before = globals();
    const result = await work();
    assert.deepEqual(globals(), before);
    return result;
  };
  const faked = (work) =>
    leavingGlobals(() => {
      fakeTimers();
      return leavingGlobals(work).finally(realTimers);
    });
  test('the simulator makes the same run with and without fake timers', async () => {
    const hash = await leavingGlobals(simulate);
    assert.equal(await faked(simulate), hash);
    await importedPause(1); // It would hang if the import had become a fake.
  });
  test('real nodes work', () => leavingGlobals(useRealNodes));
  test('real nodes work with fake timers', () => faked(useRealNodes));
}
