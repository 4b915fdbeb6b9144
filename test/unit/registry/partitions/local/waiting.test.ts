/** When the log says that partitions wait. */

import { expect, it } from 'vitest';

import { play } from '../scenario.ts';
import type { Step } from '../scenario.ts';

const away = (ms: number): Step => ({ see: 'a old', ms });
const back = (ms: number, acquire: 'hangs' | 'works' = 'hangs'): Step => ({
  see: 'a held',
  acquire,
  ms,
});
const displaced: Step = { see: 'a held, b held, c held', self: { weight: 0 } };
const assignedAgain: Step = { ...away(5_000), self: { weight: 1 } };

it.each<[string, warnings: number, ...Step[]]>([
  ['lasts', 1, away(60_000)],
  ['ends in time', 0, away(10_000), back(60_000, 'works')],
  ['is followed by a long copy', 0, away(10_000), back(60_000)],
  ['goes on after its source has crashed again', 1, away(10_000), back(1_000), away(5_000)],
  ['is due during a copy that then fails', 1, away(10_000), back(10_000), away(1_000)],
  [
    'ends after it was due, and begins anew',
    0,
    away(10_000),
    back(10_000),
    displaced,
    assignedAgain,
  ],
])('a wait that %s causes %i warnings', async (_, count, ...steps) => {
  const { server } = await play([
    { copies: 3, own: { stored: false, startEmpty: 'never' }, ...away(0) },
    ...steps,
  ]);
  expect(server.warnings.filter((text) => text.startsWith('partitions wait'))).toHaveLength(count);
});
