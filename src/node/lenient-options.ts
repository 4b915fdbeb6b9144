/** Checks options leniently. `process.on('SIGTERM', node.leave)` must work, though it passes a string as options. */

import { refuseMistyped } from '../model/known-options.ts';
import type { NodeLogger } from './logger.ts';

/**
 * Logs a warning for unknown options.
 *
 * @throws FolkmootError `ERR_OPTION` for a name that looks like a typo of a known option.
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
