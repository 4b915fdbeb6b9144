/** Loads RE2 in a bundled program, from the text in `one-file.ts`. */

import { compileFunction } from 'node:vm';

import { loadRe2By } from '../wire/re2.ts';
import type { Re2Library } from '../wire/re2.ts';

let library: Re2Library | undefined;

/** Makes this thread take RE2 from `text`, which is not parsed until an expression is compiled. */
export function loadRe2From(text: string): void {
  loadRe2By(() => (library ??= evaluate(text)));
}

function evaluate(text: string): Re2Library {
  const exports = {};
  // Unlike `new Function`, this also works with `--disallow-code-generation-from-strings`.
  compileFunction(text, ['exports'], { filename: 're2js' })(exports);
  return exports as Re2Library;
}
