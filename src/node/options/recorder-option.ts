/** The option `recorder`, which turns on the flight recorder. The recorder keeps engine inputs for a replay. */

import { integer } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { recorderDefaults } from '../../recorder/bounds.ts';
import type { RecorderBounds } from '../../recorder/bounds.ts';

/** The type of the option `recorder`. With `true`, the recorder keeps up to 100,000 protocol inputs or 16 MiB. */
export type RecorderInput = boolean | Partial<RecorderBounds>;

export const recorderOptions = {
  inputsMax: integer(recorderDefaults.inputsMax, { min: 1, max: 100_000_000 }),
  // The recording of a single push/pull can take 64 KiB.
  bytesMax: integer(recorderDefaults.bytesMax, { min: 64 * 1024, max: 2 ** 30 }),
} satisfies OptionTable<RecorderBounds>;
