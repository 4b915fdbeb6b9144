/** What a member costs, by the size of its cluster. */

import { profiles } from '../../src/node/options/profiles.ts';
import { idleCost } from '../../src/node/observing/sizing.ts';
import type { IdleCost } from '../../src/node/observing/sizing.ts';
import { tableOf } from './markdown.ts';

export function sizingTable(): string {
  const { lan, wan, local } = profiles;
  const head = [
    'servers',
    'memory in MB, with 1 / 10 services per server',
    'CPU time in ms per minute, lan / wan / local profile',
    'bytes per second in each direction, lan / wan / local profile',
  ];
  const rows = [10, 100, 1_000, 10_000].map((members) => {
    const byServices = [1, 10].map((each) => idleCost({ members, instances: each * members }, lan));
    const byProfile = [lan, wan, local].map((timing) =>
      idleCost({ members, instances: members }, timing),
    );
    return [
      members.toLocaleString('en'),
      cellOf(byServices, 'memoryMb'),
      cellOf(byProfile, 'cpuMsPerMinute'),
      cellOf(byProfile, 'bytesPerSecond'),
    ];
  });
  return tableOf(head, rows);
}

function cellOf(costs: readonly IdleCost[], name: keyof IdleCost): string {
  return costs
    .map((cost) => cost[name].toLocaleString('en', { maximumSignificantDigits: 2 }))
    .join(' / ');
}
