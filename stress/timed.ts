/** Runs the tests in `timed/`. They assert figures in real time, so they need an idle machine. */

import { spawnSync } from 'node:child_process';

import { stressScenario } from './support/scenario.ts';

export default stressScenario({
  about:
    'overload, churn, coordinates and a crowd at the RPC port, in real time on an idle machine',
  options: { only: 'timed' },
  async run({ only }) {
    const args = [
      'node_modules/vitest/vitest.mjs',
      'run',
      '--config=stress/timed/vitest.config.ts',
      only,
    ];
    const ok = spawnSync(process.execPath, args, { stdio: 'inherit' }).status === 0;
    // Vitest itself fails if `only` matches no file.
    return { ok, ran: 1, lines: [] };
  },
});
