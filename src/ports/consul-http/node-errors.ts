/** Converts the errors that a Folkmoot node throws to HTTP error responses. */

import { FolkmootError } from '../../model/error.ts';
import { ConsulError } from './consul-request.ts';

/** Runs a command of the node, and converts its error to a response: 400 for an invalid request, 500 for a failure. */
export async function said<T>(command: () => Promise<T>): Promise<T> {
  try {
    return await command();
  } catch (error) {
    if (!FolkmootError.is(error)) throw error;
    const isWrong = ['ERR_OPTION', 'ERR_SERVICE_LIMIT', 'ERR_EVENT_SIZE'].includes(error.code);
    throw new ConsulError(isWrong ? 400 : 500, error.message);
  }
}
