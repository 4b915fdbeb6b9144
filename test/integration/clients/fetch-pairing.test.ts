/** The built-in `fetch` of this Node.js, and undici's own, work with every kind of dispatcher. */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

const program = fileURLToPath(new URL('fetch-pairing.mjs', import.meta.url));

it('fetch reaches services and other hosts', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [program], { timeout: 50_000 });
  const results = Object.entries(JSON.parse(stdout) as object);
  expect(results).toHaveLength(8);
  const expected = ['record a=1,b=2', 'record a=1,b=2', 'ERR_NO_INSTANCE'];
  expect(results).toEqual(results.map(([pairing]) => [pairing, expected]));
});
