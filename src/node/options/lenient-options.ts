/**
 * Checks options leniently, because a program might use a node's method as an event handler. For example,
 * `process.on('SIGTERM', node.leave.bind(node))` calls `leave` with the string 'SIGTERM' instead of options.
 */

import { refuseMistyped } from '../../options/known-options.ts';
import type { NodeLogger } from '../logger.ts';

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
