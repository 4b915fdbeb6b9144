/** Loads RE2 in bundled programs. Folkmoot's build replaces the `require` call with the module's code. */

import type { Re2Library } from '../wire/re2.ts';

/** Loads RE2 lazily. No RE2 code runs until this function is called. */
export function loadRe2(): Re2Library {
  return require('re2js') as Re2Library;
}
