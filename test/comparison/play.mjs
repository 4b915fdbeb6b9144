/**
 * Plays a program in the simulator of one build, through the public API, and returns what its user would see. Each build
 * needs its own thread, because a simulator replaces globals.
 */

import http from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { workerData } from 'piscina';
import { request as undiciRequest } from 'undici';

import { playDeploy } from '../support/partitions/rolling-deploy.ts';

const require = createRequire(join(workerData, 'package.json'));
const load = (name) => import(pathToFileURL(require.resolve(name)).href);
const { stopOnSignals } = await load('folkmoot');
const { startCluster } = await load('folkmoot/testing');
const { createRegistry, readinessOf } = await load('folkmoot/registry');
const { RegistryAgent } = await load('folkmoot/http');
const { registryDispatcher } = await load('folkmoot/undici');

/** Network coordinates need this long to tell the zones apart. */
const settleMs = 40_000;
const beforeFaultMs = 6_000;
const afterFaultMs = 32_000;
const callEveryMs = 200;
const callTimeoutMs = 8_000;
const pollMs = 5_000;
const goneWithinMs = 330_000;
/** An alias follows its target's node only when that has failed, which can be later than the callers drop it. */
const aliasesFollowWithinMs = 15_000;
const aliasChangesMax = 50;
const first = 'web-0';

export default function play(program) {
  if (program.kind === 'calls') return playCalls(program);
  const library = { startCluster, createRegistry, readinessOf, stopOnSignals };
  return playDeploy(library, program.deploy, program.seed);
}

async function playCalls(program) {
  const instances = Array.from({ length: program.instances }, (_, at) => `web-${at}`);
  const callers = program.callers.map((_, at) => `caller-${at}`);
  const far = instances.filter((_, at) => program.otherZoneMs > 0 && at % 2 === 1);
  const aliases = program.aliases.map(({ host, checkName }, at) => ({
    service: `alias-${at}`,
    node: host === 'first' ? callers[0] : callers.at(-1),
    checkName,
  }));
  const seen = { events: {}, emitted: [], flapping: 0 };
  const scenario = { ...program, ...seen, aliases, far, hasFault: false };
  const nodes = [...callers, ...instances];
  const options = { nodes, seed: program.seed, join: false, node: { seeds: callers } };
  const cluster = await startCluster(options, (node) => startServer(scenario, node));
  const near = nodes.filter((name) => !far.includes(name));
  const oneWayMs = program.otherZoneMs / 2;
  const link = { delay: { kind: 'uniform', minMs: oneWayMs, maxMs: oneWayMs + 1 } };
  cluster.faults.link(near, far, link);
  cluster.faults.link(far, near, link);
  await cluster.run(settleMs);

  await cluster.call(callers[0], (_, node) => emit(scenario, node, program.oldEvents));
  const calls = [];
  for (const [at, name] of callers.entries())
    calls.push(await cluster.call(name, (app) => startCalls(scenario, app, program.callers[at])));
  await cluster.run(beforeFaultMs);

  const observer = cluster.apps.get(callers[0]);
  const countOffered = () =>
    aliases.filter(({ service }) => observer.resolve(service).length > 0).length;
  const missing = aliases.length - countOffered();
  const faultAt = cluster.now;
  let goneAfterMs;
  observer.watch('web').subscribe(() => {
    if (observer.resolve('web').every(({ node }) => node !== first))
      goneAfterMs ??= cluster.now - faultAt;
  });
  cluster.add('newcomer');
  await beginFault(scenario, cluster);
  await cluster.run(faultAt + afterFaultMs + callTimeoutMs - cluster.now);

  const survivors = cluster.names.filter((name) => name !== first);
  let bytes = 0;
  for (const name of survivors)
    bytes += (await cluster.call(name, (_, node) => node.stats())).bytesSent;
  const mustGo =
    !cluster.isRunning(first) || (program.fault === 'hangs' && program.check !== 'none');
  const isOver = () => goneAfterMs !== undefined || cluster.now - faultAt >= goneWithinMs;
  if (mustGo) await cluster.until(isOver, { withinMs: 2 * goneWithinMs });
  let offered = 0;
  if (mustGo && goneAfterMs !== undefined) {
    await cluster.run(Math.max(0, faultAt + goneAfterMs + aliasesFollowWithinMs - cluster.now));
    offered = countOffered();
  }
  return {
    calls,
    aliases: { missing, offered, flapping: scenario.flapping },
    goneAfterMs: mustGo ? (goneAfterMs ?? goneWithinMs) : 0,
    emitted: scenario.emitted,
    events: survivors.map((name) => scenario.events[name]),
    bytes,
  };
}

async function beginFault(scenario, cluster) {
  scenario.hasFault = true;
  if (scenario.fault === 'crashes') cluster.crash(first);
  if (scenario.fault === 'loses-power') cluster.crash(first, { host: true });
  if (scenario.fault === 'stops') await cluster.stop(first);
  if (scenario.fault === 'loses-packets') cluster.faults.network({ lossRate: 0.03 });
}

async function startServer(scenario, node) {
  const events = (scenario.events[node.name] = []);
  node.on('claim').subscribe(({ time, payload }) => {
    events.push({ time, id: Buffer.from(payload).toString() });
  });
  if (node.name === 'newcomer') {
    if (scenario.emits !== 'when-ready') await emit(scenario, node, 2);
    await node.ready();
    if (scenario.emits !== 'at-once') await emit(scenario, node, 2);
  }
  const registry = await createRegistry(node, {
    zone: scenario.far.includes(node.name) ? 'b' : 'a',
  });
  if (node.name.startsWith('web')) await offer(scenario, registry, node.name);
  await offerAliases(scenario, registry, node.name);
  return registry;
}

async function offerAliases(scenario, registry, name) {
  let target = { node: first, service: 'web' };
  for (const { node, service, checkName } of scenario.aliases) {
    if (node === name)
      await offerAlias(scenario, registry, service, { name: checkName, alias: target });
    target = { node, service };
  }
}

/** An alias can flap without any time passing, so that the play would never end. Such an alias is counted, and removed. */
async function offerAlias(scenario, registry, service, check) {
  const own = await registry.register({ service, port: 81, checks: [check] });
  let changes = 0;
  registry.watch(service).subscribe(() => {
    changes += 1;
    if (changes !== aliasChangesMax) return;
    scenario.flapping += 1;
    void own.deregister();
  });
}

async function emit({ emitted }, node, count) {
  for (let sent = 0; sent < count; sent++) {
    const id = `${node.name} ${String(emitted.length).padStart(3, '0')}`;
    emitted.push(id);
    await node.emit('claim', id);
  }
}

async function offer(scenario, registry, name) {
  const has = (fault) =>
    scenario.hasFault && scenario.fault === fault && (name === first || fault === 'all-slow-down');
  http
    .createServer(({ url }, response) => {
      response.setHeader('server', name);
      if (has('hangs')) return undefined;
      if (has('answers-503')) return response.writeHead(503).end();
      if (has('answers-wrongly-at-once')) return response.setHeader('wrong', 'yes').end();
      const workMs =
        scenario.workMs * (0.7 + 0.6 * Math.random()) * (has('all-slow-down') ? 10 : 1);
      const begin = () => {
        if (url !== '/stream') return response.end('right');
        response.write('right');
        return setTimeout(() => response.end(), 2_000 + 20_000 * Math.random());
      };
      return setTimeout(
        begin,
        (url === '/poll' ? pollMs : workMs) + (has('begins-late') ? 1_500 : 0),
      );
    })
    .listen(80);
  const checks = {
    none: [],
    function: [{ run: () => (has('hangs') ? new Promise(() => {}) : true) }],
    ttl: [{ ttlMs: 10_000 }],
  }[scenario.check];
  const isStandby = scenario.hasStandbys && name !== first;
  const mode = isStandby ? 'maintenance' : undefined;
  const own = await registry.register({ service: 'web', port: 80, checks, mode });
  setInterval(() => {
    if (scenario.check === 'ttl' && !has('hangs')) void own.report('ttl', 'passing');
    if (isStandby && scenario.hasFault && registry.resolve('web').length === 0)
      void own.maintenance(false);
  }, 2_000);
}

/** Returns the list that collects the calls which begin after the fault. */
function startCalls(scenario, registry, { client, strategy, requests }) {
  const options = { default: {}, preferZone: { preferZone: 'a' } }[strategy] ?? { strategy };
  const get = clients[client](registry, options);
  const calls = [];
  const call = async (isPoll) => {
    const [startedAt, counts] = [Date.now(), scenario.hasFault];
    const path = requests === 'streams' ? 'stream' : isPoll ? 'poll' : '';
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), callTimeoutMs);
    const response = await get(`http://web.service.folkmoot/${path}`, timeout.signal).catch(
      () => undefined,
    );
    clearTimeout(timer);
    (response?.body ?? response)?.on('error', () => {}).resume();
    const { server, wrong } = response?.headers ?? {};
    if (!counts) return;
    calls.push({
      result: response?.statusCode === 200 ? (wrong ? 'wrong' : 'right') : 'failed',
      server,
      isFar: scenario.far.includes(server),
      firstByteMs: Date.now() - startedAt - (isPoll ? pollMs : 0),
    });
  };
  const forMs = beforeFaultMs + afterFaultMs;
  for (let count = 0; count < forMs / callEveryMs; count++)
    setTimeout(call, Math.random() * forMs, requests === 'long-polls' && Math.random() < 0.3);
  return calls;
}

const clients = {
  http(registry, options) {
    const agent = new RegistryAgent(registry, options);
    return (url, signal) =>
      new Promise((resolve, reject) => {
        http.get(url, { agent, signal }, resolve).on('error', reject);
      });
  },
  undici(registry, options) {
    const dispatcher = registryDispatcher(registry, options);
    return (url, signal) => undiciRequest(url, { dispatcher, signal });
  },
};
