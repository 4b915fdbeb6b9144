/** Tells what a node needs under the permission model of Node.js, which names only the first flag that is missing. */

import { FolkmootError } from '../model/error.ts';
import { errorCode } from '../utils/error-message.ts';

export const permissionRemedy =
  'under --permission, a node needs --allow-worker, --allow-net, and --allow-fs-read for node_modules';

/** Calls `start`, which creates a thread. @throws FolkmootError `ERR_WORKER` if the process may have no threads. */
export function withPermissionRemedy<T>(start: () => T): T {
  try {
    return start();
  } catch (cause) {
    if (errorCode(cause) !== 'ERR_ACCESS_DENIED') throw cause;
    const message = `cannot start the worker thread (ERR_ACCESS_DENIED): ${permissionRemedy}`;
    throw new FolkmootError('ERR_WORKER', message, { restarts: 0 }, { cause });
  }
}
