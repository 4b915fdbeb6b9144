/** The refusal of a node that does not know its cluster yet. Clients recognise it by its text. */

import { FolkmootError } from './error.ts';

export const notReadyError =
  'This agent is not ready: it does not know the members and services of its cluster yet. Try again.';

export function isNotReady(error: unknown): boolean {
  return FolkmootError.is(error) && error.details['error'] === notReadyError;
}
