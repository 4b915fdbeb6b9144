/** Parses the option `recorder`, which turns on the flight recorder. The recorder keeps engine inputs for a replay. */

import { recorderDefaults } from '../../recorder/bounds.ts';
import type { RecorderBounds } from '../../recorder/bounds.ts';
import { parseInteger } from '../../model/parse-option.ts';
import { optionError, refuseUnknown } from './option-values.ts';

/** The type of the option `recorder`. With `true`, the recorder keeps up to 100,000 protocol inputs or 16 MiB. */
export type RecorderInput = boolean | Partial<RecorderBounds>;

/** Minimum value of `bytesMax`. The recording of a single push/pull sync can be this large. */
const bytesMin = 64 * 1024;

/** Parses the option `recorder`. Returns `undefined` if the recorder is off. */
export function parseRecorder(input: unknown): RecorderBounds | undefined {
  if (input === undefined || input === false) return undefined;
  if (input === true) return recorderDefaults;
  if (typeof input !== 'object' || input === null) {
    throw optionError('recorder', input, 'Give true, or an object such as { bytesMax: 1e8 }.');
  }
  refuseUnknown('recorder', input, Object.keys(recorderDefaults));
  const { inputsMax, bytesMax }: Partial<Record<keyof RecorderBounds, unknown>> = input;
  return {
    inputsMax: parseInteger('recorder.inputsMax', inputsMax ?? recorderDefaults.inputsMax, {
      min: 1,
      max: 100_000_000,
    }),
    bytesMax: parseInteger('recorder.bytesMax', bytesMax ?? recorderDefaults.bytesMax, {
      min: bytesMin,
      max: 2 ** 30,
    }),
  };
}
