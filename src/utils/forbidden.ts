/** The permission model of Node.js forbids `fsync` and `fchmod`, whatever the flags allow. */

import { errorCode } from './error-message.ts';

/** A rejection handler for such a call, if going on without it is better than failing. */
export function unlessForbidden(error: unknown): void {
  if (errorCode(error) !== 'ERR_ACCESS_DENIED') throw error;
}
