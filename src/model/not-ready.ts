/** The error of an agent that does not know its cluster yet. RPC clients recognise this error by its message. */

import { FolkmootError } from './error.ts';

export const notReadyError =
  'This agent is not ready: it does not know the members and services of its cluster yet. Try again.';

export function isNotReady(error: unknown): boolean {
  return FolkmootError.is(error) && error.details['error'] === notReadyError;
}
