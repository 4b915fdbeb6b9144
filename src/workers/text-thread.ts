/** The worker thread's script in a bundled program. Starts the engine from `workerData`, and posts the result. */

import { workerData } from 'node:worker_threads';

import start from './folkmoot-thread.ts';
import { loadRe2From } from './re2-inside.ts';
import type { TextThreadData } from './text-pool.ts';

const { task, re2, reply } = workerData as TextThreadData;
loadRe2From(re2);
void start(task).then((result) => reply.postMessage(result, []));
