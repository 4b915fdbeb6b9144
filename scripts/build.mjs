/**
 * Builds `dist` if it is out of date. `--always` builds in any case. `--if-tools` skips the build if the development
 * packages are not installed; npm's `prepare` script uses that flag. `--for-archive` installs them if they are
 * missing, and always builds, so that `npm pack` works in a fresh clone.
 */

import { areToolsInstalled, build, ensureBuilt, ensurePackages } from './packages.mjs';

const isForArchive = process.argv.includes('--for-archive');
if (isForArchive && !areToolsInstalled()) ensurePackages();
if (isForArchive || process.argv.includes('--always')) build();
else if (!process.argv.includes('--if-tools') || areToolsInstalled()) ensureBuilt();
