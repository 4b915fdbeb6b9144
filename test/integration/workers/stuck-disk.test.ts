/** A thread that is stuck on a disk cannot be ended, but its runtime still closes. */
// @module-tag long

import { execFileSync } from 'node:child_process';
import { open } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { builtWorkerHost } from '../support/built.ts';
import { runtimeOptions } from '../../support/nodes/runtime-options.ts';
import { RuntimeRecorder } from '../../support/nodes/runtime-recorder.ts';

const entry = new URL('../support/stuck-thread.mjs', import.meta.url);

it('a runtime whose disk does not answer is closed all the same, and its port is free', async () => {
  using folder = temporaryFolder();
  const pipe = join(folder.path, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const { startWorker } = await builtWorkerHost();
  const options = runtimeOptions({ name: 'a', engine: { tags: new Map([['pipe', pipe]]) } });
  const stuck = await startWorker(options, new RuntimeRecorder(), { entry });
  await stuck.close();
  const next = await startWorker({ ...options, bind: stuck.bound }, new RuntimeRecorder());
  expect(next.bound).toEqual(stuck.bound);
  await next.close();
  // Somebody writes: now it can end. Opened for both, which waits for nobody if it has ended already.
  await (await open(pipe, 'r+')).close();
});
