/** The simulator's tests with a hundred and with a thousand nodes, which take five minutes of CPU time. */

import { join } from 'node:path';
import { root, show } from '../scripts/run.mjs';

export default {
  about:
    'simulated clusters of 100 and 1,000 nodes change services, lose members and packets, and split',
  options: {},
  run() {
    const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
    const env = { ...process.env, FOLKMOOT_TEST_COMPILED: 'true', FOLKMOOT_TEST_LONG: 'true' };
    return { ok: show(process.execPath, [vitest, 'run', '--project', 'sim'], { env }), lines: [] };
  },
};
