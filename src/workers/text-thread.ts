/** The worker thread's script in a bundled program. Starts the engine from `workerData`, and posts the result. */

import { workerData } from 'node:worker_threads';

import { loadRe2By } from '../wire/re2.ts';
import start from './folkmoot-thread.ts';
import { loadRe2 } from './re2-inside.ts';
import type { TextThreadData } from './text-pool.ts';

loadRe2By(loadRe2);
const { task, reply } = workerData as TextThreadData;
void start(task).then((result) => reply.postMessage(result, []));
