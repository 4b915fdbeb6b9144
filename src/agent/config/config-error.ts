/** Creates configuration errors. Their messages are written for operators. */

import { FolkmootError } from '../../model/error.ts';
import { problemOf, problemText } from '../../options/option-error.ts';
import type { ConfigName } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';

/** Takes a warning about a part of the configuration that has no effect. */
export type Warn = (text: string) => void;

/** Creates a configuration error. `where` names the file, variable or flag that is wrong. */
export function configError(where: string, text: string, cause?: unknown): FolkmootError {
  return new FolkmootError('ERR_OPTION', `${where}: ${text}`, { option: where }, { cause });
}

/** Calls `resolve`. If it throws, the error names the file, variable or flag instead of the API's option. */
export function named<T>({ origin }: MergedConfig, name: ConfigName, resolve: () => T): T {
  try {
    return resolve();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const problem = problemOf(error);
    throw configError(origin(name), problem ? problemText(problem) : error.message, error);
  }
}
