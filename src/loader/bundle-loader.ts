/**
 * Runs the CommonJS files of the command or the thread from the code that an earlier run has compiled.
 *
 * Reconsider `module.enableCompileCache` once Node.js 20, which lacks it, is no longer supported.
 */

import { readFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { Script } from 'node:vm';

import { CachedCode } from './code-cache.ts';

/**
 * V8 compiles a function at its first call, so the code is saved once a node has started and joined. That
 * must happen before `v8-flags.ts` changes a flag of V8, which the next run would not have yet.
 */
export const saveAfterMs = 3_000;

type Require = (id: string) => unknown;

/** Returns the exports of `entry`. Without a folder for the cache, Node.js loads the files itself. */
export function loadBundle(entry: string, folder: string | undefined, require: Require): unknown {
  if (folder === undefined) return require(entry);
  const loader = new BundleLoader(folder, require);
  setTimeout(() => loader.save(), saveAfterMs).unref();
  process.once('exit', (code) => {
    // A run that has failed may have compiled little of what the next one needs.
    if (code === 0) loader.save();
  });
  return loader.load(entry);
}

class BundleLoader {
  readonly #folder: string;
  readonly #require: Require;
  readonly #modules = new Map<string, { exports: unknown }>();
  /** `undefined` once they are saved. */
  #scripts: Map<CachedCode, Script> | undefined = new Map();
  #hasMissed = false;

  constructor(folder: string, require: Require) {
    this.#folder = folder;
    this.#require = require;
  }

  load(file: string): unknown {
    if (!file.endsWith('.cjs')) return this.#require(file);
    const loaded = this.#modules.get(file);
    if (loaded !== undefined) return loaded.exports;
    const run = this.#compile(file).runInThisContext() as (...scope: unknown[]) => void;
    const module = { exports: {} };
    const folder = dirname(file);
    const require: Require = (id) =>
      id.startsWith('.') ? this.load(pathIn(folder, id)) : this.#require(id);
    this.#modules.set(file, module);
    try {
      run(module.exports, require, module, file, folder);
    } catch (error) {
      this.#modules.delete(file);
      throw error;
    }
    return module.exports;
  }

  /** After a miss all scripts are saved, because a new part also uses more functions of the others. */
  save(): void {
    if (this.#hasMissed) {
      for (const [code, script] of this.#scripts ?? []) code.write(() => script.createCachedData());
    }
    this.#scripts = undefined;
  }

  #compile(filename: string): Script {
    const source = readFileSync(filename);
    const code = new CachedCode(this.#folder, filename, source);
    const wrapped = `(function (exports, require, module, __filename, __dirname) {${source.toString()}\n})`;
    const script = new Script(wrapped, { filename, cachedData: code.read() });
    this.#hasMissed ||= script.cachedDataRejected !== false;
    this.#scripts?.set(code, script);
    return script;
  }
}

/** Most imports name a file in the same folder. For some hundred of them, `join` would take milliseconds. */
function pathIn(folder: string, id: string): string {
  return id.lastIndexOf('/') === 1 ? `${folder}${sep}${id.slice(2)}` : join(folder, id);
}
