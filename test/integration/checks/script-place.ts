/** Where scripts of a test write down which process they are. */

import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitFor } from '../../support/wait-for.ts';

/** A directory that ends with the test. */
export async function place(): Promise<{ path: string } & AsyncDisposable> {
  const path = await mkdtemp(join(tmpdir(), 'folkmoot-script-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

export async function pidIn(file: string): Promise<number> {
  const text = await waitFor(() => readFile(file, 'utf8'), { describe: file, everyMs: 10 });
  return Number(text);
}
