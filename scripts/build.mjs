/**
 * Builds `dist` if it is out of date. `--always` builds in any case. `--if-tools` skips the build if the development
 * packages are not installed; npm's `prepare` script uses that flag. `--for-archive` installs them if they are
 * missing, and always builds, so that `npm pack` works in a fresh clone.
 */

import { parseArgs } from 'node:util';
import { areToolsInstalled, build, ensureBuilt, ensurePackages } from './packages.mjs';

const flag = { type: 'boolean' };
const { values } = parseArgs({ options: { always: flag, 'if-tools': flag, 'for-archive': flag } });
const isForArchive = values['for-archive'];
if (isForArchive && !areToolsInstalled()) ensurePackages();
if (isForArchive || values.always) build();
else if (!values['if-tools'] || areToolsInstalled()) ensureBuilt();
