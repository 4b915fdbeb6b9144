/** Checks the options of a stop. */

import { timerMsMax } from '../model/timer.ts';
import { parseInteger, refuseUnknown } from './option-values.ts';
import { stopTimeoutMsDefault } from './stopping.ts';

/** @throws FolkmootError `ERR_OPTION`. */
export function stopTimeoutOf(options: { readonly timeoutMs?: number | undefined }): number {
  refuseUnknown('stop', options, ['timeoutMs']);
  const timeoutMs = options.timeoutMs ?? stopTimeoutMsDefault;
  return parseInteger('timeoutMs', timeoutMs, { min: 0, max: timerMsMax });
}
