/**
 * Sends oversized, deeply nested, slow and expensive requests to each port of an agent that has a memory cap, and
 * measures how the cost of ordinary requests grows with ten times the services. `hostile.mjs` does the same for gossip
 * in a cluster. Needs Linux.
 */

import { fileURLToPath } from 'node:url';
import { CappedAgent } from './support/capped-agent.mjs';
import { ordinaryRequests, trials } from './support/port-trials.mjs';
import { tableLines } from './support/scenario.ts';

const growthMbMax = 400;
const stallMsMax = 1_000;
/** The most that ten times the services may multiply the CPU time of a request by. Sorting costs more than ten. */
const factorMax = 15;

export default {
  about: 'oversized, nested, slow and expensive requests on every port: is their cost bounded?',
  options: {
    only: '',
    services: 100,
    capMb: 1_500,
    program: fileURLToPath(new URL('../dist/agent/main.js', import.meta.url)),
  },
  async run(options) {
    const isChosen = (name) => new RegExp(options.only).test(name);
    const tried = [];
    for (const [name, trial] of Object.entries(trials)) {
      if (!isChosen(name)) continue;
      tried.push(await runTrial(name, trial, options));
      console.error(tried.at(-1).row.join(' | '));
    }
    const scaled = isChosen('scaling') ? await measureScaling(options) : [];
    const rowsOf = (results) => results.map(({ row, ok }) => [...row, ok ? 'ok' : 'BAD']);
    const { services } = options;
    return {
      ok: [...tried, ...scaled].every(({ ok }) => ok),
      ran: tried.length + scaled.length,
      lines: [
        ...tableLines(
          ['trial', 'result', 'memory growth, MiB', 'longest stall, CPU ms', 'verdict'],
          rowsOf(tried),
        ),
        '',
        ...tableLines(
          ['request', `CPU ms, ${services} services`, `${10 * services}`, 'factor', 'verdict'],
          rowsOf(scaled),
        ),
      ],
    };
  },
};

async function runTrial(name, { run, expected, flags = [] }, options) {
  const agent = await CappedAgent.start({ ...options, flags });
  try {
    const { result, growthMb, stallMs } = await agent.observe(() => run(agent));
    const ok = expected.test(result) && growthMb <= growthMbMax && stallMs <= stallMsMax;
    return { ok, row: [name, result.replaceAll(/\s+/g, ' ').slice(0, 70), growthMb, stallMs] };
  } finally {
    await agent.stop();
  }
}

async function measureScaling(options) {
  const costs = [];
  for (const services of [options.services, 10 * options.services]) {
    const agent = await CappedAgent.start({ ...options, services, flags: [] });
    try {
      const costsHere = [];
      for (const request of Object.values(ordinaryRequests)) {
        costsHere.push(await agent.cpuMsOf((serial) => request(agent, serial)));
      }
      costs.push(costsHere);
    } finally {
      await agent.stop();
    }
  }
  return Object.keys(ordinaryRequests).map((name, index) => {
    const [small, large] = costs.map((each) => each[index]);
    const row = [name, small.toFixed(2), large.toFixed(2), (large / small).toFixed(1)];
    return { ok: large / small <= factorMax, row };
  });
}
