/** The worker thread's script in a bundled program. Starts the engine from `workerData`, and posts the result. */

import { parentPort, workerData } from 'node:worker_threads';

import { loadRe2By } from '../wire/re2.ts';
import start from './folkmoot-thread.ts';
import type { StartTask } from './folkmoot-thread.ts';
import { loadRe2 } from './re2-inside.ts';

loadRe2By(loadRe2);
void start(workerData as StartTask).then((result) => parentPort?.postMessage(result));
