/** What partitions cost: looking up the holders of a key, and placing all partitions anew. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';

const program = fileURLToPath(new URL('../partitions/partitions-process.mjs', import.meta.url));

/** The copies and zones of each case, by its label. */
const layouts: Readonly<Record<string, readonly [copies: number, zones: number]>> = {
  '1 copy': [1, 1],
  '2 copies': [2, 1],
  '3 copies in 3 zones': [3, 3],
};
const cases = Object.keys(layouts).map((label): Case => ({ label, nodes: 200, profile: 'lan' }));

export const partitions: Scenario = {
  name: 'partitions',
  title: 'Partitions',
  about:
    'One process places 4,096 [partitions](../reference/PARTITIONS.md) on 200 servers. Then each of 20 servers is left out in turn. "Moved / minimum" divides the copies that then move by the mean number of copies on one server, which any placement must move. Each time is the lower of the elapsed time and the CPU time of all threads.',
  kinds: ['folkmoot'],
  figures: {
    holdersOf: { unit: 'µs', better: 'lower' },
    'first placement': { unit: 'ms', better: 'lower' },
    'later placement': { unit: 'ms', better: 'lower' },
    'fullest server / mean': { unit: '', better: 'lower' },
    'moved / minimum, mean': { unit: '', better: 'lower' },
    'moved / minimum, worst': { unit: '', better: 'lower' },
  },
  cases,
  quickCases: [{ label: '2 copies', nodes: 20, profile: 'lan' }],
  async run({ case: { label, nodes } }) {
    const args = [program, ...[nodes, ...(layouts[label] ?? [])].map(String)];
    const child = new Child({ command: process.execPath, args });
    await child.ended;
    const line = child.lines.at(-1) ?? '';
    if (!line.startsWith('{')) throw new Error(`the benchmark broke off: ${child.text()}`);
    return JSON.parse(line) as Samples;
  },
};
