// @module-tag long
// @module-tag cpu
/** With `waitForIo`, programs with real files or gRPC survive drawn schedules, and each run can be repeated. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { seedOr } from '../../support/runner/seed.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { size } from '../../support/runner/night.ts';

/** This only ends a run that hangs. The log takes minutes, and syncs real files. */
const timeoutMs = 1_200_000;

it.each([
  ['the partitioned log', size({ ci: 3, night: 30 }), 'log.mjs'],
  ['a gRPC service', size({ ci: 5, night: 30 }), 'grpc.mjs'],
])(
  '%s passes %i schedules, with the same history twice',
  { timeout: timeoutMs },
  async (_, count, program) => {
    using folder = temporaryFolder();
    const args = [
      '--expose-gc',
      join(import.meta.dirname, 'real-io', program),
      `${seedOr(1)}`,
      `${count}`,
    ];
    const env = { DATA: folder.path, UV_THREADPOOL_SIZE: '1' };
    const { stdout } = await promisify(execFile)(process.execPath, args, {
      env,
      timeout: timeoutMs,
    });
    expect(stdout).toContain(`${count} schedules gave the same history twice`);
  },
);

it('real work that never ends fails the run after 30 real seconds', async () => {
  using folder = temporaryFolder();
  const pipe = join(folder.path, 'pipe');
  await promisify(execFile)('mkfifo', [pipe]);
  const args = [join(import.meta.dirname, 'real-io', 'endless.mjs'), pipe];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 60_000 });
  expect(stdout).toContain("a server's real I/O has not ended within 30000 real ms");
});
