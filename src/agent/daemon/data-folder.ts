/** Creates and locks an agent's data folder. Two agents in one folder would overwrite each other's registrations. */

import { mkdir, open } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';

import { errorMessage } from '../../utils/error-message.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { lockFile } from '../../system/files/lock-file.ts';
import { configError } from '../config/config-error.ts';

/**
 * Resolves to a function that releases the lock. `origin` is the file, variable or flag that names the folder.
 *
 * @throws FolkmootError `ERR_OPTION` if another agent has the folder.
 */
export async function lockDataFolder(
  path: string,
  origin: string,
  log: NodeLogger,
): Promise<() => Promise<void>> {
  const warn = (reason: string): void =>
    log.warn({}, `${path} cannot be locked (${reason}). Make sure that no other agent uses it.`);
  let folder: FileHandle;
  try {
    await mkdir(path, { recursive: true, mode: 0o700 });
    folder = await open(path, 'r');
  } catch (error) {
    // If the folder is unusable, opening the registrations file stops the start.
    warn(errorMessage(error));
    return () => Promise.resolve();
  }
  const outcome = await lockFile(folder.fd);
  if (outcome === 'unavailable') warn('the program flock is missing, or fails on this file system');
  if (outcome !== 'taken') return () => folder.close();
  await folder.close();
  const text = `another agent uses the folder ${path}. Stop that agent, or give each agent its own folder.`;
  throw configError(origin, text);
}
