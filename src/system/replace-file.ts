/** Replaces a small file atomically: after a crash there is either the old file or the complete new one. */

import {
  chmodSync,
  chownSync,
  closeSync,
  fsyncSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import type { Stats } from 'node:fs';
import { dirname } from 'node:path';
import { errorCode } from '../model/error-message.ts';

/**
 * Replaces the file's content, and returns when the new content is on the disk. A new file gets the mode 0600. An
 * existing file keeps its permissions, and a symbolic link stays a link. Throws if the path is not a regular file.
 */
export function replaceFile(path: string, content: string): void {
  const target = existing(() => realpathSync(path)) ?? path; // Preserve a symbolic link.
  const before = existing(() => statSync(target));
  // Refuse to replace a device file. Otherwise a process that runs as root could even replace /dev/null.
  if (before !== undefined && !before.isFile() && !before.isDirectory())
    throw new Error(`${path} is not a regular file`);
  // Use an unusual suffix, so that the temporary file does not overwrite a user's file such as `PATH.new`.
  const temporary = `${target}.folkmoot.new`;
  rmSync(temporary, { force: true });
  try {
    writeWhole(temporary, content);
    if (before !== undefined) inherit(temporary, before);
    renameSync(temporary, target);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  // Sync the folder, so that the rename survives a power loss. Ignore errors: some file systems cannot sync folders.
  quietly(() => syncFolder(dirname(target)));
}

function writeWhole(path: string, content: string): void {
  const file = openSync(path, 'wx', 0o600);
  try {
    writeFileSync(file, content);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Copies the permissions, and tries to copy the owner. Only root is allowed to change the owner. */
function inherit(path: string, { mode, uid, gid }: Stats): void {
  quietly(() => chownSync(path, uid, gid));
  chmodSync(path, mode & 0o777);
}

function syncFolder(path: string): void {
  const folder = openSync(path, 'r');
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
}

function existing<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function quietly(attempt: () => void): void {
  try {
    attempt();
  } catch {
    // The step is optional, so ignore its error.
  }
}
