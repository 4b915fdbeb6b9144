/** The built-in `fetch` of this Node.js, and undici's own, work with each supported major version of undici. */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

const program = fileURLToPath(new URL('fetch-pairing.mjs', import.meta.url));

/** The built-in `fetch` takes no dispatcher of undici 6. */
const packages = ['undici-7', 'undici'];

it.each(packages)('fetch reaches services and other hosts through %s', async (name) => {
  const { stdout } = await promisify(execFile)(process.execPath, [program, name], {
    timeout: 50_000,
  });
  const results = Object.entries(JSON.parse(stdout) as object);
  expect(results).toHaveLength(8);
  const expected = ['record a=1,b=2', 'record a=1,b=2', 'ERR_NO_INSTANCE'];
  expect(results).toEqual(results.map(([pairing]) => [pairing, expected]));
});
