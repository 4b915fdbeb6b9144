/**
 * Checks options leniently, because a node's method may be used as an event handler. The method then receives arguments
 * that are not options. For example, `process.on('SIGTERM', node.leave.bind(node))` passes the string 'SIGTERM'.
 */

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
