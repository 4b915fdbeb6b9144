// @module-tag long
// @module-tag cpu
/** With `waitForIo`, programs with real files or gRPC survive drawn schedules, and each run can be repeated. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { seedOr } from '../../support/seed.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it.each([
  ['the partitioned log', 'log.mjs'],
  ['a gRPC service', 'grpc.mjs'],
])('%s passes 30 schedules, with the same history twice', async (_, program) => {
  using folder = temporaryFolder();
  const args = ['--expose-gc', join(import.meta.dirname, 'real-io', program), `${seedOr(1)}`, '30'];
  const env = { DATA: folder.path, UV_THREADPOOL_SIZE: '1' };
  const { stdout } = await promisify(execFile)(process.execPath, args, { env, timeout: 450_000 });
  expect(stdout).toContain('30 schedules gave the same history twice');
});
