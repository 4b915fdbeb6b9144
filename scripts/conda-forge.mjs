/**
 * Gets programs that Debian does not have from conda-forge, into `.cache/peers`. That needs `micromamba`; without it
 * their tests are skipped, in CI too.
 */

import { rmSync } from 'node:fs';
import { capture, find } from './run.mjs';

/** Installs a package into `directory`. Returns why it could not be had, or `undefined`. */
export function installFromCondaForge(packageName, directory) {
  const micromamba = find('micromamba');
  if (micromamba === undefined) return 'it comes from conda-forge, and micromamba is not installed';
  console.log(`Downloading ${packageName} …`);
  rmSync(directory, { recursive: true, force: true });
  // The programs are written in Go, and need none of the packages that theirs depend on.
  const options = ['--yes', '--quiet', '--no-deps', '--override-channels', '--channel=conda-forge'];
  const { ok, text } = capture(micromamba, ['create', ...options, '-p', directory, packageName]);
  return ok ? undefined : text;
}
