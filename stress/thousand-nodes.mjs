/** The simulator's test with a thousand nodes, which takes three minutes of CPU time. */

import { join } from 'node:path';
import { root, show } from '../scripts/run.mjs';

export default {
  about:
    'a thousand simulated nodes boot, change services, lose ten, and bear loss and a partition',
  options: {},
  run() {
    const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
    const args = [vitest, 'run', '--project', 'sim', 'test/sim/thousand-nodes.long.ts'];
    const env = { ...process.env, FOLKMOOT_TEST_COMPILED: 'true', FOLKMOOT_TEST_LONG: 'true' };
    return { ok: show(process.execPath, args, { env }), lines: [] };
  },
};
