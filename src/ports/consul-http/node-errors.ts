/** Converts the errors of a Folkmoot node into HTTP error responses. */

import { FolkmootError } from '../../model/error.ts';
import { ConsulError } from './consul-request.ts';

/** Awaits a command. A `FolkmootError` becomes status 400 if the request was invalid, and 500 otherwise. */
export async function withConsulErrors<T>(command: Promise<T>): Promise<T> {
  try {
    return await command;
  } catch (error) {
    if (!FolkmootError.is(error)) throw error;
    const isWrong = ['ERR_OPTION', 'ERR_SERVICE_LIMIT', 'ERR_EVENT_SIZE'].includes(error.code);
    throw new ConsulError(isWrong ? 400 : 500, error.message);
  }
}
