/**
 * Lets other processes see that this process is alive and holds the state of a shared node. A new process needs to know
 * this: it has neither the members nor the current keys, so it lets an existing process take over the node.
 *
 * Each process listens on its own Unix socket, next to the shared socket. The kernel accepts connections there even
 * while the process is blocked, and refuses them once it has died.
 */

import { once } from 'node:events';
import { lstat, readdir, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { basename, dirname } from 'node:path';

import { systemCode } from '../bind-error.ts';
import type { Sharing } from '../runtime.ts';
import { KeptSocket } from './kept-socket.ts';

/** The maximum length in bytes of a Unix socket's path, on Linux and on other systems. */
const pathBytesMax = process.platform === 'linux' ? 107 : 103;

/** Matches the process id that is appended to the path of the shared socket. */
const suffix = /^\.[\da-f]{8}$/;

/**
 * Opens the Unix socket that shows other processes that this process is alive. Never rejects, because a node also works
 * without the socket.
 */
export async function showPresence(sharing: Sharing): Promise<KeptSocket | undefined> {
  const path = `${sharing.path}.${sharing.process}`;
  if (Buffer.byteLength(path) > pathBytesMax) return undefined;
  const socket = new KeptSocket(path, (connection) => connection.destroy());
  await socket.open().catch(() => undefined);
  // Removes the sockets of killed processes, which would otherwise pile up.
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
  const answers = await Promise.all(paths.map((path) => isPresent(path).catch(() => false)));
  return paths.filter((_, index) => answers[index]);
}

async function isPresent(path: string): Promise<boolean> {
  const found = await lstat(path);
  if (!found.isSocket() || found.uid !== process.geteuid?.()) return false;
  const socket = connect(path).on('error', () => undefined);
  try {
    await once(socket, 'connect');
    return true;
  } catch (error) {
    if (systemCode(error) === 'ECONNREFUSED') await rm(path);
    // `EAGAIN` means that the backlog is full, so the process is blocked but alive.
    return systemCode(error) === 'EAGAIN';
  } finally {
    socket.destroy();
  }
}
