/** How much memory a node keeps for pods that have come and gone. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import type { Scenario } from '../harness/scenario.ts';
import { sum } from '../harness/statistics.ts';

const program = fileURLToPath(
  new URL('../../test/support/nodes/churn-process.mjs', import.meta.url),
);
const memory = { unit: 'MB', better: 'lower' } as const;

export const churn: Scenario = {
  name: 'churn',
  title: 'Memory after months of changing pods',
  about:
    'A node with a registry and the RPC, DNS and HTTP ports hears of pods that join and leave, each with a new name and address, and without services. It reaps them at once, so a day takes less than a second. The figures are the heap of the engine and the main thread together. That of a month is the mean of its days.',
  kinds: ['embedded'],
  figures: { start: memory, 'second month': memory, 'fourth month': memory },
  cases: [{ label: '2,000 pods a day', nodes: 2_000, profile: 'lan' }],
  quickCases: [{ label: '5 pods a day', nodes: 5, profile: 'lan' }],
  async run({ isQuick, case: { nodes: podsPerDay } }) {
    const monthDays = isQuick ? 1 : 30;
    const days = Array.from({ length: 4 * monthDays + 1 }, (_, day) => day);
    const fleet = JSON.stringify({ podsPerDay, days });
    const { stdout } = await promisify(execFile)(process.execPath, ['--expose-gc', program, fleet]);
    const [start = 0, ...heaps] = JSON.parse(stdout) as number[];
    const meanOf = (month: number): number =>
      sum(heaps.slice((month - 1) * monthDays, month * monthDays)) / monthDays;
    return { start, 'second month': meanOf(2), 'fourth month': meanOf(4) };
  },
};
