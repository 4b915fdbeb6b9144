/**
 * Downloads programs that the system's archive does not have from conda-forge into `.cache`. Without `micromamba`, the tests that
 * need them are skipped.
 */

import { rmSync } from 'node:fs';
import { capture, find } from './run.mjs';

/**
 * Installs a package into `directory`. Returns the reason of a failure, or `undefined`. By default it leaves out the
 * package's dependencies, which programs written in Go do not need.
 */
export function installFromCondaForge(packageName, directory, flags = ['--no-deps']) {
  const micromamba = find('micromamba');
  if (micromamba === undefined) return 'conda-forge needs micromamba, which is not installed';
  console.log(`Downloading ${packageName} from conda-forge into .cache …`);
  rmSync(directory, { recursive: true, force: true });
  const options = ['--yes', '--quiet', '--override-channels', '--channel=conda-forge', ...flags];
  const { ok, text } = capture(micromamba, ['create', ...options, '-p', directory, packageName]);
  return ok ? undefined : text;
}
