/** Temporary folders. Benchmarks and stress scenarios load this file too, so it does not import Vitest. */

import { mkdtempSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface TemporaryFolder extends Disposable, AsyncDisposable {
  readonly path: string;
  /** `Resources` removes it after its other members have ended, because they can write to it until then. */
  readonly endsLast: true;
}

const withContents = { recursive: true, force: true };

/** An empty folder for `using`, or for `Resources`. */
export function temporaryFolder(parent?: string): TemporaryFolder {
  const path = makeFolder(parent);
  return {
    path,
    endsLast: true,
    [Symbol.dispose]: () => rmSync(path, withContents),
    [Symbol.asyncDispose]: () => removeFolder(path),
  };
}

/**
 * An empty folder that `afterAll` or `onTestFinished` removes. The global `onTestFinished` cannot tell concurrent
 * tests apart, so those use `temporaryFolder`.
 */
export function folderUntil(hook: (remove: () => Promise<void>) => void, parent?: string): string {
  const path = makeFolder(parent);
  hook(() => removeFolder(path));
  return path;
}

/** An empty folder for an owner that calls `removeFolder` itself, such as a server that must stop first. */
export function makeFolder(parent: string = tmpdir()): string {
  // The name is short, because macOS limits the path of a socket to 104 bytes.
  return mkdtempSync(join(parent, 'folkmoot-'));
}

export function removeFolder(path: string): Promise<void> {
  return rm(path, withContents);
}
