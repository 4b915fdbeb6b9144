/** Lets a test read what an agent's process sends to syslog. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { onTestFinished } from 'vitest';

import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

/** An environment in which the machine seems to have syslog, and the command `logger` writes to a file. */
export async function fakeSyslog() {
  const folder = temporaryFolder();
  onTestFinished(async () => folder[Symbol.asyncDispose]());
  const [lines, preload] = [join(folder.path, 'lines'), join(folder.path, 'preload.cjs')];
  await writeFile(join(folder.path, 'logger'), `#!/bin/sh\nexec cat >>'${lines}'\n`, {
    mode: 0o755,
  });
  await writeFile(
    preload,
    `const files = require('node:fs/promises'), { stat } = files;
    files.stat = async (...args) => (args[0] === '/dev/log' ? { isSocket: () => true } : stat(...args));`,
  );
  return {
    environment: {
      PATH: `${folder.path}:${process.env['PATH']}`,
      NODE_OPTIONS: `--require "${preload}"`,
    },
    read: () => readFile(lines, 'utf8'),
  };
}
