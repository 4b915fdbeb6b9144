/** Decides where compiled code is kept between runs. */

import { statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

/** The key of the environment data by which the command passes its folder on to its thread. */
export const cacheFolderKey = 'folkmoot.codeCache';

/** A library writes no files unasked, so an embedded node needs Node's own variable. */
export function embeddedCacheFolder(environment: Environment): string | undefined {
  if (environment['NODE_DISABLE_COMPILE_CACHE']) return undefined;
  return below(environment['NODE_COMPILE_CACHE'], 'folkmoot');
}

export function commandCacheFolder(environment: Environment): string | undefined {
  const { NODE_DISABLE_COMPILE_CACHE, NODE_COMPILE_CACHE, XDG_CACHE_HOME, HOME } = environment;
  if (NODE_DISABLE_COMPILE_CACHE || NODE_COMPILE_CACHE) return embeddedCacheFolder(environment);
  return XDG_CACHE_HOME ? below(XDG_CACHE_HOME, 'folkmoot') : below(HOME, '.cache/folkmoot');
}

/** The base must belong to this user, because `sudo` may keep the variables of another one. */
function below(base: string | undefined, path: string): string | undefined {
  if (base === undefined || !isAbsolute(base)) return undefined;
  try {
    return statSync(base).uid === process.geteuid?.() ? join(base, path) : undefined;
  } catch {
    return undefined;
  }
}
