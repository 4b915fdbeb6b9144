/** The built-in `fetch` of this Node.js, and undici's own, work with each supported major version of undici. */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

const program = fileURLToPath(new URL('fetch-pairing.mjs', import.meta.url));

/** Undici 8 itself does not run on Node.js 20, and the `fetch` of Node.js 26 takes no dispatcher of undici 6. */
const packages = [
  ...(parseInt(process.versions.node, 10) >= 26 ? [] : ['undici-6']),
  'undici',
  ...(process.version.startsWith('v20.') ? [] : ['undici-8']),
];

it.each(packages)('fetch reaches services and other hosts through %s', async (name) => {
  const { stdout } = await promisify(execFile)(process.execPath, [program, name], {
    timeout: 50_000,
  });
  const results = Object.entries(JSON.parse(stdout) as object);
  expect(results).toHaveLength(8);
  const expected = ['record a=1,b=2', 'record a=1,b=2', 'ERR_NO_INSTANCE'];
  expect(results).toEqual(results.map(([pairing]) => [pairing, expected]));
});
