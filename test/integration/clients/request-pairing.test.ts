/** Calls to other hosts go through the global dispatcher, which can come from the undici inside Node.js. */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

const program = fileURLToPath(new URL('request-pairing.mjs', import.meta.url));

it.each(['node', 'package'])(
  'request and fetch reach services and other hosts (first dispatcher: %s)',
  async (first) => {
    const { stdout } = await promisify(execFile)(process.execPath, [program, first]);
    const results = Object.entries(JSON.parse(stdout) as object);
    expect(results).not.toEqual([]);
    expect(results.filter(([, answer]) => answer !== 'record')).toEqual([]);
  },
);
