/** The scenes of test/interop/power-loss, with many cuts and on both file systems. */

import { errorMessage } from '../src/utils/error-message.ts';
import { playAgents } from '../test/interop/power-loss/agents.ts';
import { canCutPower } from '../test/interop/power-loss/disk.ts';
import { playLog } from '../test/interop/power-loss/log.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

const subjects = { agents: playAgents, 'partitioned log': playLog };

export default stressScenario({
  about: 'agents and the partitioned log lose power on ext4 and XFS: is all confirmed still there?',
  options: { cuts: 20, seed: 1 },
  async run({ cuts, seed }) {
    const rows = [];
    let ok = true;
    let ran = 0;
    for (const fileSystem of ['ext4', 'xfs'] as const) {
      for (const [subject, play] of Object.entries(subjects)) {
        let result = `skipped: it needs root, loop devices and mkfs.${fileSystem}`;
        try {
          if (canCutPower(fileSystem)) {
            ran += cuts;
            result = `kept all ${await play({ fileSystem, cuts, seed })} confirmed changes`;
          }
        } catch (error) {
          ok = false;
          result = errorMessage(error).replaceAll('\n', ' ');
        }
        rows.push([subject, fileSystem, result]);
      }
    }
    return { ok, ran, lines: tableLines(['subject', 'file system', `after ${cuts} cuts`], rows) };
  },
});
