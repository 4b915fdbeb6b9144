/**
 * Shows that a process has the state of a shared node: it listens on a socket of its own, beside the shared one.
 * The kernel accepts connections there while the process is blocked, and refuses them once it has died. A new
 * process leaves a takeover to those that are present, because it has neither the members nor the current keys.
 */

import { once } from 'node:events';
import { lstat, readdir, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { basename, dirname } from 'node:path';

import { systemCode } from '../bind-error.ts';
import type { Sharing } from '../runtime.ts';
import { KeptSocket } from './kept-socket.ts';

/** Bytes of the path of a Unix socket, on Linux and on other systems. */
const pathBytesMax = process.platform === 'linux' ? 107 : 103;

/** What follows the shared path: the id of a process. */
const suffix = /^\.[\da-f]{8}$/;

/** Returns the socket, whose end ends the presence. Never rejects: a node works without it. */
export async function showPresence(sharing: Sharing): Promise<KeptSocket | undefined> {
  const path = `${sharing.path}.${sharing.process}`;
  if (Buffer.byteLength(path) > pathBytesMax) return undefined;
  const socket = new KeptSocket(path, (connection) => connection.destroy());
  await socket.open().catch(() => undefined);
  // Otherwise those of killed workers would pile up for as long as the node lives.
  void presentProcesses(sharing.path);
  return socket;
}

/** The sockets of the processes that are present. Removes those of dead ones. Never rejects. */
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
    // The backlog of a blocked process is full.
    return systemCode(error) === 'EAGAIN';
  } finally {
    socket.destroy();
  }
}
