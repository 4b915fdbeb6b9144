/** Plays deploys, restarts and damaged snapshots with the machines of docs/reference/MACHINES.md, and prints the results. */

import { randomUUID } from 'node:crypto';
import { followMember } from 'folkmoot/machines';
import { startCluster } from 'folkmoot/testing';
import { createActor, fromCallback, setup } from 'xstate';

const [{ schedulerOf }, { watcherOf }] = await Promise.all(
  process.argv.slice(2).map((url) => import(url)),
);
const reapMs = 300_000;
const limits = { reconnectTimeoutMs: reapMs, tombstoneTimeoutMs: reapMs };

/** Server `a` runs a machine, and stores it at each change. Returns what the machine reports during the steps. */
async function play({ machineOf, events = [], reviver, tags = () => ({}) }, ...steps) {
  const reports = [];
  let json;
  const options = {
    nodes: ['a', 'b', 'c'],
    node: (name) => ({
      logger: false,
      limits,
      // The simulator reads a server's options again at each start.
      get tags() {
        return tags(name);
      },
    }),
  };
  const cluster = await startCluster(options, async (node) => {
    if (node.name !== 'a') return undefined;
    await node.ready();
    const machine = machineOf(node, (...words) => reports.push(words.join(' to ')), json);
    const actor = createActor(machine, { snapshot: json && JSON.parse(json, reviver) });
    actor.subscribe(() => (json = JSON.stringify(actor.getPersistedSnapshot())));
    return actor.start();
  });
  await cluster.call('a', (actor) => events.forEach((event) => actor.send(event)));
  for (const step of steps) {
    reports.push(`(${step})`);
    const [verb, name] = step.split(' ');
    await (verb === 'reap' ? cluster.run(reapMs) : cluster[verb](name));
    await cluster.run(40_000);
  }
  const { context } = cluster.apps.get('a').getSnapshot();
  return { reports, workers: context?.workers?.map(({ name }) => name).toSorted() };
}

function invokerOf(node, report) {
  const worker = followMember(node, 'b').provide({ actions: { onFailed: () => report('b') } });
  return setup({ actors: { worker } }).createMachine({ invoke: { src: 'worker', onSnapshot: {} } });
}

/** The first process has an actor of its own under the follower's key. */
function upgradedSchedulerOf(node, send, json) {
  const actors = json === undefined ? { cluster: fromCallback(() => {}) } : {};
  return schedulerOf(node, send).provide({ actors });
}

// XState itself throws if the parent's `value` is missing.
const withoutEmptyObjects = (key, value) =>
  key !== 'value' && JSON.stringify(value) === '{}' ? undefined : value;
const deploy = ['stop a', 'restart a'];
const watcher = { machineOf: watcherOf, events: [{ type: 'watch', name: 'b' }] };
const scheduler = {
  machineOf: schedulerOf,
  events: ['x', 'y', 'z'].map((id) => ({ type: 'job', id })),
  tags: (name) => (name === 'a' ? {} : { boot: randomUUID() }),
};
const seen = {
  alerts: [
    await play({ machineOf: invokerOf }, ...deploy, 'crash b'),
    await play(watcher, ...deploy, ...deploy, 'crash b'),
    await play(watcher, 'stop b', 'reap'),
    await play(watcher, 'crash b', 'reap', 'restart b', 'crash b'),
    await play(watcher, 'stop b', ...deploy),
    await play(watcher, 'crash b', ...deploy),
    await play(watcher, 'stop a', 'crash b', 'restart a'),
  ].map(({ reports }) => reports.join(' ')),
  workers: [
    await play({ machineOf: schedulerOf, reviver: withoutEmptyObjects }, ...deploy, 'crash b'),
    await play({ machineOf: upgradedSchedulerOf }, ...deploy, 'crash b'),
  ].map(({ workers }) => workers.join(' ')),
  sent: (await play(scheduler, 'crash a', 'crash b', 'restart b', 'restart a')).reports,
};
console.log(JSON.stringify(seen));
