/** All tests of the simulator, with more seeds and with the files that are too long for `npm test`. */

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
