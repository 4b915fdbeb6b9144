// @module-tag long

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { Child } from '../../support/processes/child.ts';
import { hasExited } from '../../support/machine/processes.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { pidIn } from './script-place.ts';

/** A process in which a check of every kind hangs; its script writes its pid into `pidFile`. */
function registrarProcess(how: 'leave' | 'close', pidFile: string): Child {
  const program = fileURLToPath(new URL('registrar-process.mjs', import.meta.url));
  return new Child({ command: process.execPath, args: [program, how, pidFile] });
}

describe('a process in which a check of every kind hangs', () => {
  it('exits as soon as nothing else keeps it alive', async () => {
    await using at = temporaryFolder();
    const pidFile = join(at.path, 'pid');
    await using child = registrarProcess('leave', pidFile);
    await child.ended;
    expect(child.lines).toEqual(['all are under way']);
    expect(child.process.exitCode).toBe(0);
    // Nobody was there any more to end the script.
    process.kill(await pidIn(pidFile), 'SIGKILL');
  });

  it('ends its checks when the registrar is closed, scripts included', async () => {
    await using at = temporaryFolder();
    const pidFile = join(at.path, 'pid');
    await using child = registrarProcess('close', pidFile);
    await child.ended;
    expect(child.lines).toEqual(['closed']);
    expect(child.process.exitCode).toBe(0);
    const pid = await pidIn(pidFile);
    await waitFor(() => hasExited(pid), { describe: 'the script is gone', everyMs: 10 });
  });
});
