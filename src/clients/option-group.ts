/** Reads an option that is `true`, `false`, or an object with the settings of one feature. */

import { isObject } from '../model/is-object.ts';
import { refuseUnknown } from '../model/known-options.ts';
import { optionError } from '../model/option-error.ts';

/**
 * Returns the settings, or `undefined` if the feature is off. `true` is treated as an empty settings object.
 *
 * @throws FolkmootError `ERR_OPTION` if `given` has the wrong type, or has a setting that is not listed in `known`.
 */
export function parseGroup<Settings extends object>(
  option: string,
  given: boolean | Settings | undefined,
  known: readonly string[],
): Partial<Settings> | undefined {
  if (given === undefined || given === false) return undefined;
  if (given === true) return {};
  if (!isObject(given))
    throw optionError(option, given, 'Give true, false or an object of options.');
  refuseUnknown(option, given, known);
  return given;
}
