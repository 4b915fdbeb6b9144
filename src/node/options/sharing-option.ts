/** The option `sharedSocket`, with which the processes of one machine act as one member. */

import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';

import { optionError } from '../../options/option-error.ts';
import type { RuntimeOptions } from '../../workers/runtime.ts';

/** Maximum length of a socket path, in bytes. The limit comes from macOS, which silently truncates a longer path. */
export const socketPathBytesMax = 103;

interface SharingInput {
  readonly sharedSocket?: string | undefined;
  readonly runtime?: unknown;
  readonly limits?: { readonly tethers?: boolean } | undefined;
}

/**
 * Adds the option `sharedSocket` to the options of the runtime.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid path, or for an option that a shared node does not support.
 */
export function withSharing(
  options: RuntimeOptions,
  { sharedSocket, runtime, limits }: SharingInput,
): RuntimeOptions {
  if (sharedSocket === undefined) return options;
  const refusal = (remedy: string): Error => optionError('sharedSocket', sharedSocket, remedy);
  const path = resolve(sharedSocket);
  if (Buffer.byteLength(path) > socketPathBytesMax) {
    throw refusal(`Give a path of at most ${socketPathBytesMax} bytes, counted from the root.`);
  }
  if (process.platform === 'win32') throw refusal('Drop it: it needs Unix sockets.');
  if (options.bind.port === 0)
    throw refusal('Give bind a fixed port, which the next process can take over.');
  if (runtime === 'inline')
    throw refusal("Drop runtime: 'inline': a thread serves the other processes.");
  if (limits?.tethers === true) {
    throw refusal(
      'Drop limits.tethers: others would take the end of one process for that of the node.',
    );
  }
  // Identify the process by a random id, because PIDs are reused, and are often equal in different containers.
  const sharing = { path, process: randomBytes(4).toString('hex'), successors: [] };
  return { ...options, engine: { ...options.engine, tethers: false }, sharing };
}
