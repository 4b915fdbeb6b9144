/** Runs the machines of docs/reference/MACHINES.md in the simulator, and prints who has the jobs after each step. */

import { startCluster } from 'folkmoot/testing';
import { createActor } from 'xstate';

const [{ schedulerOf }, { watcherOf }] = await Promise.all(
  process.argv.slice(2).map((url) => import(url)),
);
const disk = new Map();
const seen = { alerts: [] };

/** Goes on from the disk, and stores each snapshot there. */
function durable(file, machine) {
  const actor = createActor(machine, {
    snapshot: disk.has(file) ? JSON.parse(disk.get(file)) : undefined,
  });
  actor.subscribe(() => disk.set(file, JSON.stringify(actor.getPersistedSnapshot())));
  return actor.start();
}

const cluster = await startCluster({ nodes: 6, seed: 1 }, async (node) => {
  if (node.name !== 'n6') return undefined;
  const scheduler = durable(
    'jobs',
    schedulerOf(node, () => {}),
  );
  await node.ready();
  const watcher = watcherOf(node, (name) => seen.alerts.push(name));
  return { scheduler, watcher: durable('watched', watcher) };
});

async function look(step) {
  await cluster.run(60_000);
  seen[step] = cluster.apps
    .get('n6')
    .scheduler.getSnapshot()
    .context.jobs.map(({ worker }) => worker.name);
}

await cluster.call('n6', ({ scheduler, watcher }) => {
  for (const id of 'abcdef') scheduler.send({ type: 'job', id });
  for (const name of ['n3', 'n4']) watcher.send({ type: 'watch', name });
});
await look('start');
await cluster.stop('n2');
await look('leave');
cluster.crash('n6');
cluster.crash('n3');
await cluster.run(60_000);
cluster.restart('n6');
await look('restore');
cluster.crash('n4');
await look('crash');
console.log(JSON.stringify(seen));
