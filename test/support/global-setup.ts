/** Before the interop tests: the Go agents are there, and `dist` is what `src` says. */

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

export function setup(): void {
  // `scripts/test.mjs` has done this already.
  if (process.env['FOLKMOOT_TEST_REPORT'] !== undefined) return;
  const run = (script: string): void => {
    execFileSync(process.execPath, [script], { cwd: root, stdio: 'inherit' });
  };
  run('scripts/setup.mjs');
  run('scripts/build.mjs');
}
