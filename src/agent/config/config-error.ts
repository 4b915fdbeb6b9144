/** Errors in the configuration, worded for the operator who wrote it. */

import { FolkmootError } from '../../model/error.ts';
import type { ConfigName } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';

/** `where` names the file, variable or flag. */
export function configError(where: string, text: string, cause?: unknown): FolkmootError {
  return new FolkmootError('ERR_OPTION', `${where}: ${text}`, { option: where }, { cause });
}

/** Runs `resolve`, and rewords its error to name the file, variable or flag that set the value. */
export function named<T>({ origin }: MergedConfig, name: ConfigName, resolve: () => T): T {
  try {
    return resolve();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    // Drops the name of the `createNode` option, because the operator wrote another name.
    throw configError(origin(name), error.message.replace(/^Option \S+ is /, ''), error);
  }
}
