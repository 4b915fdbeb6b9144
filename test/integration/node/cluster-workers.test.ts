/** Workers of `node:cluster` that each start a node with the same options. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';

const program = fileURLToPath(new URL('cluster-workers-program.mjs', import.meta.url));

it('the second worker is told to use sharedSocket', async () => {
  const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const { stdout } = await promisify(execFile)(process.execPath, [program, bind]);
  expect(stdout).toMatch(/^started\nERR_BIND EADDRINUSE cannot listen on .* the same sharedSocket/);
});
