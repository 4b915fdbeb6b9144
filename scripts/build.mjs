/**
 * Builds `dist` if it is out of date. `--always` builds in any case. `--if-tools` skips the build if the development
 * packages are not installed; npm's `prepare` script uses that flag.
 */

import { areToolsInstalled, build, ensureBuilt } from './packages.mjs';

if (process.argv.includes('--always')) build();
else if (!process.argv.includes('--if-tools') || areToolsInstalled()) ensureBuilt();
