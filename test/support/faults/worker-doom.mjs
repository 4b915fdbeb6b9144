/** Preloaded into every thread of an agent: its worker threads end themselves for as long as a file is there. */

import { existsSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const everyMs = 20;
const file = process.env['FOLKMOOT_TEST_DOOM'] ?? '';

/** Not before it listens: what ends as soon as it begins is another story. */
const listens = () => process.getActiveResourcesInfo().includes('UDPWrap');

if (!isMainThread) {
  setInterval(() => {
    if (listens() && existsSync(file)) process.exit(7);
  }, everyMs).unref();
}
