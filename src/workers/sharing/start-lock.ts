/**
 * Lets only one of several new processes start the engine. Without the lock, each of them would start a thread, and
 * would then take the winner's gossip port for the port of another program.
 *
 * The lock is a listening Unix socket, so it ends with its process. If two processes ever hold it, the gossip port
 * still decides between them.
 */

import { once } from 'node:events';
import { createServer } from 'node:net';

import { systemCode } from '../network/bind-error.ts';
import { isPresent, pathBytesMax } from './presence.ts';

export interface StartLock {
  release(): void;
}

/** Stands for the lock where no socket can be opened. The engine's start then reports the cause, if it matters. */
export const noLock: StartLock = { release: () => undefined };

/** Returns `undefined` if another live process holds the lock. Never rejects. */
export async function takeStartLock(sharedPath: string): Promise<StartLock | undefined> {
  const path = `${sharedPath}.start`;
  if (Buffer.byteLength(path) > pathBytesMax) return noLock;
  if (await isPresent(path)) return undefined;
  const server = createServer((connection) => connection.destroy()).unref();
  try {
    await once(server.listen({ path, exclusive: true }), 'listening');
    server.on('error', () => undefined);
    return { release: () => void server.close() };
  } catch (error) {
    return systemCode(error) === 'EADDRINUSE' && (await isPresent(path)) ? undefined : noLock;
  }
}
