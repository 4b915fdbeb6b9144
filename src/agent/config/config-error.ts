/** Creates configuration errors. Their messages are written for operators. */

import { FolkmootError } from '../../model/error.ts';
import type { ConfigName } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';

/** Creates a configuration error. `where` names the file, variable or flag that is wrong. */
export function configError(where: string, text: string, cause?: unknown): FolkmootError {
  return new FolkmootError('ERR_OPTION', `${where}: ${text}`, { option: where }, { cause });
}

/** Calls `resolve`. If it throws, rewords the error to name the file, variable or flag that set the value. */
export function named<T>({ origin }: MergedConfig, name: ConfigName, resolve: () => T): T {
  try {
    return resolve();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    // Remove the API option's name from the message, because the operator used a configuration key or a flag.
    throw configError(origin(name), error.message.replace(/^Option \S+ is /, ''), error);
  }
}
