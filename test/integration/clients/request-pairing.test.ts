/** Calls to other hosts go through the global dispatcher, which can come from another major version of undici. */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

const program = fileURLToPath(new URL('request-pairing.mjs', import.meta.url));

const packages = ['undici-6', 'undici-7', 'undici'];

it.each(packages.flatMap((name) => ['node', 'package'].map((first) => ({ name, first }))))(
  'request and fetch reach services and other hosts through $name (first dispatcher: $first)',
  async ({ name, first }) => {
    const { stdout } = await promisify(execFile)(process.execPath, [program, name, first]);
    const results = Object.entries(JSON.parse(stdout) as object);
    expect(results).not.toEqual([]);
    expect(results.filter(([, answer]) => answer !== 'record')).toEqual([]);
  },
);
