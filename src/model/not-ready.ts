/** The error that an agent returns before it has found its cluster. RPC clients recognise the error by its text. */

import { FolkmootError } from './error.ts';

export const notReadyError =
  'This agent is not ready: it does not know the members and services of its cluster yet. Try again.';

export function isNotReady(error: unknown): boolean {
  return FolkmootError.is(error) && error.details['error'] === notReadyError;
}
