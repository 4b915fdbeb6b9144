/** Processes on real file systems lose power. `npm run stress -- power-loss` cuts it more often, and also on XFS. */
// @module-tag long
// @module-tag heavy

import { describe, expect, it } from 'vitest';

import { seedOr } from '../../support/runner/seed.ts';
import { playAgents } from './agents.ts';
import { canCutPower } from './disk.ts';
import { playLog } from './log.ts';

const play = { fileSystem: 'ext4', seed: seedOr(1) } as const;

describe.runIf(canCutPower(play.fileSystem))(
  `a power loss on ext4 (needs root and loop devices; seed ${play.seed})`,
  { concurrent: true, timeout: 600_000 },
  () => {
    it('takes no confirmed key, tag or registration from agents, and their cluster recovers', async () => {
      expect(await playAgents({ ...play, cuts: 2 })).toBeGreaterThan(60);
    });

    it('takes no confirmed record from the partitioned log, while a server joins', async () => {
      expect(await playLog({ ...play, cuts: 1 })).toBeGreaterThan(50);
    });
  },
);
