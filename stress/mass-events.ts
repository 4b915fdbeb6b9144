/** The stories of `test/support/simulation/mass-events.ts` in a large simulated fleet, one after another. */

import { Fleet, massEvents } from '../test/support/simulation/mass-events.ts';
import type { Times } from '../test/support/simulation/mass-events.ts';
import { stressScenario } from './support/scenario.ts';

export default stressScenario({
  about:
    'a simulated fleet starts, loses a zone, is deployed anew, moves, loses packets and a rack',
  options: {
    nodes: 500,
    owners: 500,
    start: 'joining',
    seed: 1,
    stories: Object.keys(massEvents).join(),
  },
  async run({ nodes, owners, start, seed, stories }) {
    const names = stories.split(',').filter((name) => name !== '');
    const unknown = names.filter((name) => !Object.hasOwn(massEvents, name));
    if (unknown.length > 0)
      return { ok: false, ran: 0, lines: [`No such story: ${unknown.join(', ')}.`] };
    if (!['joining', 'settled'].includes(start))
      return { ok: false, ran: 0, lines: ['--start is joining or settled.'] };
    const fleet = new Fleet(nodes, seed, owners);
    print('start', start === 'settled' ? fleet.startSettled() : fleet.start());
    for (const name of names) print(name, massEvents[name as keyof typeof massEvents](fleet));
    // The start is a story too.
    return { ok: true, ran: nodes * (names.length + Number(start === 'joining')), lines: [] };
  },
});

/** Prints at once, because a large run takes long. */
function print(story: string, times: Times): void {
  const parts = Object.entries(times).map(([what, ms]) => `${what} ${(ms / 1_000).toFixed(1)} s`);
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  const cost = `${Math.round((userCPUTime + systemCPUTime) / 1e6)} s of CPU time and ${Math.round((maxRSS * 1024) / 1e6)} MB so far`;
  console.log(`${story}: ${parts.join(', ')} (${cost})`);
}
