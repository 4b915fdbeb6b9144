/** Checks the options of the calls that took anything in the first release, such as `leave` as a signal handler. */

import { refuseMistyped } from '../model/known-options.ts';
import type { NodeLogger } from './logger.ts';

/**
 * Warns of options that have no effect.
 *
 * @throws FolkmootError `ERR_OPTION` for a name that is almost a known one.
 */
export function checkLeniently(
  call: string,
  options: object,
  known: readonly string[],
  log: NodeLogger,
): void {
  refuseMistyped(options, known, call);
  const ignored =
    typeof options === 'object' ? Object.keys(options).filter((key) => !known.includes(key)) : [];
  if (ignored.length > 0)
    log.warn({ call, ignored, known }, 'unknown options of a call are ignored');
}
