/** The simulator: how much faster than time it is. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import type { Case, Scenario } from '../harness/scenario.ts';

const program = fileURLToPath(new URL('../simulator/simulator-process.mjs', import.meta.url));

/** Virtual seconds that are run once it is at work, by size: a few seconds of work each. */
const runs: Readonly<Record<number, number>> = { 20: 10, 100: 600, 1_000: 60, 2_000: 30 };

export const simulator: Scenario = {
  name: 'simulator',
  title: 'The simulator',
  about:
    'One process simulates a cluster with the `lan` profile. The simulator does not check its [invariants](../reference/SIMULATOR.md#what-is-checked), and does not record a [trace](../reference/SIMULATOR.md#when-it-fails). All nodes start at once and join one seed. The cluster has converged when each node lists all other nodes as members. After convergence, the nodes keep gossiping about the joins for a while. The rows "until all is told" cover that period. Then the cluster is idle, and the benchmark measures how many virtual (simulated) seconds pass in one real second. CPU time includes the threads of the garbage collector and the compiler.',
  kinds: ['folkmoot'],
  figures: {
    'boots and converges': { unit: 's', better: 'lower' },
    'CPU time until then': { unit: 's', better: 'lower' },
    'virtual time until then': { unit: 's', better: 'lower' },
    'CPU time until all is told': { unit: 's', better: 'lower' },
    'virtual time until all is told': { unit: 's', better: 'lower' },
    'virtual seconds a second': { unit: '', better: 'higher' },
    'virtual seconds a second of CPU': { unit: '', better: 'higher' },
    'steps a second': { unit: '', better: 'higher' },
    'peak memory': { unit: 'MB', better: 'lower' },
  },
  cases: [sizeOf(100), sizeOf(1_000), sizeOf(2_000)],
  quickCases: [sizeOf(20)],
  async run({ case: { nodes } }) {
    // A larger nursery, and room for the largest.
    const memory = ['--max-semi-space-size=128', '--max-old-space-size=12000'];
    const args = [...memory, program, String(nodes), String(runs[nodes] ?? 10)];
    const child = new Child({ command: process.execPath, args });
    await child.ended;
    const line = child.lines.at(-1) ?? '';
    if (!line.startsWith('{')) throw new Error(`the simulation broke off: ${child.text()}`);
    const told = JSON.parse(line) as Told;
    return {
      'boots and converges': told.bootSeconds,
      'CPU time until then': told.bootCpuSeconds,
      'virtual time until then': told.bootVirtualSeconds,
      'CPU time until all is told': told.newsCpuSeconds,
      'virtual time until all is told': told.newsVirtualSeconds,
      'virtual seconds a second': told.speed,
      'virtual seconds a second of CPU': told.speedByCpu,
      'steps a second': told.stepsPerSecond,
      'peak memory': told.peakMb,
    };
  },
};

interface Told {
  readonly bootSeconds: number;
  readonly bootCpuSeconds: number;
  readonly bootVirtualSeconds: number;
  readonly newsCpuSeconds: number;
  readonly newsVirtualSeconds: number;
  readonly speed: number;
  readonly speedByCpu: number;
  readonly stepsPerSecond: number;
  readonly peakMb: number;
}

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} nodes`, nodes, profile: 'lan' };
}
