// Runs examples/partitioned-log on real files, in the folder DATA. No confirmed record may be lost.
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createRegistry } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';
import { startLog } from '../../../../examples/partitioned-log/server.mjs';
import { Store } from '../../../../examples/partitioned-log/store.mjs';
import { playTwice } from './play-twice.mjs';

const logs = ['a', 'b', 'c'];
const keys = ['red', 'green', 'blue'];
const oneOf = (list) => list[Math.floor(Math.random() * list.length)];

async function call(server, key, init) {
  const url = `http://${server}/records?key=${key}`;
  const response = await fetch(url, { ...init, signal: AbortSignal.timeout(5_000) });
  return { status: response.status, text: await response.text() };
}

function keepWriting(history) {
  setInterval(async () => {
    const write = { key: oneOf(keys), body: crypto.randomUUID() };
    const init = { method: 'POST', body: write.body };
    const { status } = await call(oneOf(logs), write.key, init).catch(() => ({}));
    history.push({ ...write, status, at: Date.now() });
  }, 1_000);
}

async function checkRecords(cluster, history) {
  const confirmed = history.filter(({ status }) => status === 201);
  if (confirmed.length === 0) cluster.fail('no write has succeeded');
  for (const key of keys) {
    const { text } = await cluster.call('writer', () => call('a', key));
    const lost = confirmed.find((write) => write.key === key && !text.includes(write.body));
    if (lost !== undefined) cluster.fail(`the record ${lost.body} is lost`);
    history.push({ key, text });
  }
}

async function play(schedule) {
  const folder = mkdtempSync(join(process.env.DATA, 'run-'));
  const history = [];
  const options = { nodes: schedule.nodes, seed: schedule.seed, waitForIo: true };
  const cluster = await startCluster(options, async (node) => {
    if (node.name === 'writer') return keepWriting(history);
    return startLog(await createRegistry(node), 80, new Store(join(folder, node.name)));
  });
  try {
    await cluster.until(() => history.some(({ status }) => status === 201));
    await cluster.play(schedule);
    await cluster.settle({ quietMs: 0 });
    for (const name of cluster.names) if (!cluster.isRunning(name)) cluster.restart(name);
    await cluster.settle();
    await checkRecords(cluster, history);
    return history;
  } finally {
    cluster.close();
    rmSync(folder, { recursive: true });
  }
}

await playTwice({ nodes: ['writer', ...logs], waitSecondsMax: 10 }, play);
