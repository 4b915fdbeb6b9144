#!/usr/bin/env node
/** Becomes `dist/agent/main.js`, which loads the bundled command. */

import { join } from 'node:path';

import { loadBundle } from './bundle-loader.ts';
import { commandCacheFolder } from './cache-folder.ts';

loadBundle(join(__dirname, 'command.cjs'), commandCacheFolder(process.env), require);
