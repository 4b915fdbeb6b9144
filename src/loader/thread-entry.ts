/** Becomes `dist/folkmoot-thread.cjs`, which loads the bundled thread. */

import { join } from 'node:path';
import { getEnvironmentData } from 'node:worker_threads';

import { loadBundle } from './bundle-loader.ts';
import { cacheFolderKey, embeddedCacheFolder } from './cache-folder.ts';

const ofCommand = getEnvironmentData(cacheFolderKey);
const folder = typeof ofCommand === 'string' ? ofCommand : embeddedCacheFolder(process.env);
const thread = loadBundle(join(__dirname, 'thread.cjs'), folder, require) as Record<
  string,
  unknown
>;

export const { startSession } = thread;
export default thread['default'];
