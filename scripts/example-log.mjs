/** `npm run example:log`: installs and builds what is missing or stale, and runs the example. */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ensureBuilt, ensurePackages } from './packages.mjs';
import { root } from './run.mjs';

const main = join(root, 'examples', 'distributed-log', 'main.ts');

try {
  ensurePackages();
  ensureBuilt();
} catch (error) {
  console.error(error.message);
  process.exit(1);
}

// As if it had been called itself: it starts itself again as servers and producer.
process.argv[1] = main;
await import(pathToFileURL(main).href);
