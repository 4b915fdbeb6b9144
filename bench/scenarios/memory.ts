/** What it takes in memory to know many members, and what embedding adds to a program. */

import { withCrowdedAgent, withEmbedded } from '../agents/crowded.ts';
import { pause } from '../harness/pause.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { memoryOf } from '../harness/usage.ts';

const settleMs = 10_000;
const memory = { unit: 'MB', better: 'lower' } as const;

export const memoryUse: Scenario = {
  name: 'memory',
  title: 'Memory among many members',
  about:
    'The process learns of all members in one push/pull, and is measured ten seconds later. "Embedded" is a program that only runs a node. "Added by embedding" subtracts the memory of an empty Node.js process.',
  published: { kinds: ['embedded'], repeats: 3 },
  kinds: ['go', 'folkmoot', 'embedded'],
  figures: { 'resident memory': memory, 'added by embedding': memory },
  cases: [sizeOf(30), sizeOf(1_000)],
  quickCases: [sizeOf(5)],
  async run({ kind, peer, isQuick, case: { nodes: members, profile } }) {
    const waitMs = isQuick ? 200 : settleMs;
    if (kind === 'go' || kind === 'folkmoot') {
      return withCrowdedAgent({ kind, peer, profile, members }, async ({ agent }) => {
        await pause(waitMs);
        return { 'resident memory': residentMb(agent.child.process.pid ?? 0) };
      });
    }
    const options = { profile, settleMs: waitMs };
    const bareMb = await withEmbedded({ ...options, members: 0 }, residentMb);
    const embeddedMb = await withEmbedded({ ...options, members }, residentMb);
    return { 'resident memory': embeddedMb, 'added by embedding': embeddedMb - bareMb };
  },
};

function residentMb(pid: number): number {
  return memoryOf(pid).residentMb;
}

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} members`, nodes, profile: 'lan' };
}
