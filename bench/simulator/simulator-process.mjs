/**
 * Boots a simulated cluster, lets it come together and tell all there is to tell, then lets time pass; says in
 * JSON how long each of the three took.
 */

import { createSimulation } from 'folkmoot/testing';

const [nodes = '100', virtualSeconds = '10'] = process.argv.slice(2);
const size = Number(nodes);

// Nothing is checked or recorded: it is the engines that are to be timed.
const options = { seed: 1, nodes: size, checks: 'none', trace: 'off', eventsKept: 0 };
const boot = stopwatch();
const simulation = createSimulation(options);
const convergedMs = simulation.runUntilConverged({ withinMs: 600_000, everyMs: 250 });
const booted = boot();

// Gossip repeats everything many times: a cluster at work is one that has no more to say of its beginning.
const news = stopwatch();
const isTold = ({ nodeQueue, intentQueue }) => nodeQueue + intentQueue === 0;
const isQuiet = () => simulation.liveNodes.every((node) => isTold(node.stats()));
const toldMs = simulation.runUntil(isQuiet, { withinMs: 600_000, everyMs: 1_000 });
const told = news();

const run = stopwatch();
const stepsBefore = simulation.steps;
simulation.run(Number(virtualSeconds) * 1_000);
const ran = run();

console.log(
  JSON.stringify({
    bootSeconds: booted.seconds,
    bootCpuSeconds: booted.cpuSeconds,
    bootVirtualSeconds: convergedMs / 1_000,
    newsCpuSeconds: told.cpuSeconds,
    newsVirtualSeconds: toldMs / 1_000,
    speed: Number(virtualSeconds) / ran.seconds,
    speedByCpu: Number(virtualSeconds) / ran.cpuSeconds,
    stepsPerSecond: (simulation.steps - stepsBefore) / ran.seconds,
    peakMb: process.resourceUsage().maxRSS / 1_024,
  }),
);

/** Returns what tells how long it has been since, on the wall and in all threads of this process. */
function stopwatch() {
  const startedAtMs = performance.now();
  const before = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(before);
    return {
      seconds: (performance.now() - startedAtMs) / 1_000,
      cpuSeconds: (user + system) / 1e6,
    };
  };
}
