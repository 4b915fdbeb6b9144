/** Checks the options of a stop. */

import { refuseMistyped } from '../model/known-options.ts';
import { timerMsMax } from '../model/timer.ts';
import { parseInteger } from '../model/parse-option.ts';
import { stopTimeoutMsDefault } from './stopping.ts';

/** @throws FolkmootError `ERR_OPTION`. */
export function stopTimeoutOf(options: { readonly timeoutMs?: number | undefined }): number {
  // Other names are allowed: as a signal handler, `stop` is called with the name of the signal.
  refuseMistyped(options, ['timeoutMs'], 'stop');
  const timeoutMs = options.timeoutMs ?? stopTimeoutMsDefault;
  return parseInteger('timeoutMs', timeoutMs, { min: 0, max: timerMsMax });
}
