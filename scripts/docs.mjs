/** `npm run docs`: writes the parts of the manual that are made from the code: tables and the API reference. */

import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { root } from './run.mjs';

// Node cannot run the TypeScript of this repository as it is.
const file = join(root, '.cache/docs/pages.mjs');
const bundle = await rolldown({
  input: join(root, 'scripts/tables/pages.ts'),
  platform: 'node',
  external: ['rolldown/utils'],
  transform: { target: 'node26' },
});
await bundle.write({ file, codeSplitting: false });
await bundle.close();

const { writeApiPages, writeTables } = await import(file);
const changed = [...writeTables(), ...writeApiPages()];
console.log(changed.length === 0 ? 'All pages are up to date.' : `Written: ${changed.join(', ')}`);
