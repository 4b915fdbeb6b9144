/** How long a process takes from SIGTERM to its end: an idle server of the replicated log, alone and among others. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const program = fileURLToPath(new URL('../examples/replicated-log.mjs', import.meta.url));
const port = 18_080;

export default {
  about: 'the time from SIGTERM to the exit of a server that serves, alone and in a cluster',
  options: { others: 30, runs: 7 },
  async run({ others, runs }) {
    const alone = await measure(0, runs, 500);
    const among = await measure(others, runs, 1_000);
    return { ok: alone.ok && among.ok, ran: runs, lines: [alone.line, among.line] };
  },
};

async function measure(others, runs, goalMs) {
  const nodes = [];
  for (let index = 0; index < others; index += 1) {
    const seeds = nodes.slice(0, 1).map(({ address }) => formatAddress(address));
    const options = { name: `other-${index}`, bind: '127.0.0.1:0', label: 'log', seeds };
    nodes.push(await createNode({ ...options, runtime: 'inline' }));
    await (await createRegistry(nodes.at(-1))).ready();
  }
  const times = [];
  let failed = 0;
  for (let run = 0; run < runs; run += 1) {
    times.push(await timeStop(`stopping-${run}`, nodes));
    await until(() => nodes.every((node) => node.members.get(`stopping-${run}`).goneSince));
    failed += nodes.filter((node) => node.members.get(`stopping-${run}`).status !== 'left').length;
  }
  await Promise.all(nodes.map((node) => node.shutdown()));
  times.sort((a, b) => a - b);
  const [median, longest] = [times[runs >> 1], times.at(-1)].map(Math.round);
  return {
    ok: longest <= goalMs && failed === 0,
    line: `with ${others} others: median ${median} ms, longest ${longest} ms (goal ${goalMs}); seen as failed ${failed} times`,
  };
}

async function timeStop(name, nodes) {
  const seeds = nodes.length === 0 ? {} : { SEEDS: formatAddress(nodes[0].address) };
  const env = { ...process.env, NAME: name, BIND: '127.0.0.1:0', PORT: `${port}`, ...seeds };
  const child = spawn(process.execPath, [program], { env, stdio: 'inherit' });
  try {
    await until(async () => (await fetch(`http://127.0.0.1:${port}/ready`).catch(() => ({}))).ok);
    await until(() => nodes.every((node) => node.members.has(name)));
    // Only then is the server idle.
    await pause(1_000);
    const beganAt = performance.now();
    child.kill('SIGTERM');
    await once(child, 'exit');
    return performance.now() - beganAt;
  } finally {
    child.kill('SIGKILL');
  }
}

async function until(isMet) {
  const endsAt = performance.now() + 30_000;
  while (!(await isMet())) {
    if (performance.now() > endsAt) throw new Error(`not within 30 s: ${isMet}`);
    await pause(50);
  }
}
