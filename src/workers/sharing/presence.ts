/**
 * Lets other processes see that this process is alive. A new process must not start a shared node's engine while an
 * older process is alive, because only the older process knows the members and the current keys.
 *
 * Each process listens on its own Unix socket, in the folder of the shared socket. The kernel accepts connections to a
 * blocked process, but refuses connections to a dead process.
 */

import { once } from 'node:events';
import { lstat, readdir, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { basename, dirname } from 'node:path';

import { systemCode } from '../network/bind-error.ts';
import type { Sharing } from '../runtime.ts';
import { RebindingSocket } from './rebinding-socket.ts';

/** The maximum length of a Unix socket's path, in bytes. */
export const pathBytesMax = process.platform === 'linux' ? 107 : 103;

/** Matches the suffix of a presence socket's path. The suffix is a dot and the random id of the process. */
const suffix = /^\.[\da-f]{8}$/;

/**
 * Opens a Unix socket. Other processes use the socket to detect that this process is alive. Never rejects, because the
 * node also works without the socket.
 */
export async function showPresence(
  sharing: Sharing,
  warn: (text: string) => void,
): Promise<RebindingSocket | undefined> {
  const path = `${sharing.path}.${sharing.process}`;
  const excess = Buffer.byteLength(path) - pathBytesMax;
  if (excess > 0) {
    warn(
      `sharedSocket is too long, so a takeover can lose members and keys: shorten the path by ${excess} bytes`,
    );
    return undefined;
  }
  const socket = new RebindingSocket(path, (connection) => connection.destroy());
  await socket.open().catch(() => undefined);
  // Called only for its side effect: it removes the stale sockets of dead processes.
  void presentProcesses(sharing.path);
  return socket;
}

/** Returns the socket paths of live processes, and removes the sockets of dead processes. Never rejects. */
export async function presentProcesses(sharedPath: string): Promise<readonly string[]> {
  const shared = basename(sharedPath);
  const names = await readdir(dirname(sharedPath)).catch(() => []);
  const paths = names
    .filter((name) => name.startsWith(shared) && suffix.test(name.slice(shared.length)))
    .map((name) => sharedPath + name.slice(shared.length));
  const answers = await Promise.all(paths.map((path) => isPresent(path)));
  return paths.filter((_, index) => answers[index]);
}

/** Whether a live process listens on the socket. Removes the socket of a dead process. Never rejects. */
export async function isPresent(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => undefined);
  if (found?.isSocket() !== true || found.uid !== process.geteuid?.()) return false;
  const socket = connect(path).on('error', () => undefined);
  try {
    await once(socket, 'connect');
    return true;
  } catch (error) {
    if (systemCode(error) === 'ECONNREFUSED') await rm(path).catch(() => undefined);
    // `EAGAIN` means that the socket's accept queue is full. So the process is alive, but blocked.
    return systemCode(error) === 'EAGAIN';
  } finally {
    socket.destroy();
  }
}
