/** Installs Debian packages into the system. Only root does this, and the script never tries to become root. */

import { existsSync } from 'node:fs';
import { capture, find, isRoot } from './run.mjs';

/**
 * Installs the packages whose `program` or `file` is missing, and says so first. Returns the reason why some of them
 * are still missing, or `undefined`.
 */
export function ensureSystemPackages(packages) {
  const names = packages.filter((one) => !isInstalled(one)).map(({ packageName }) => packageName);
  if (names.length === 0) return undefined;
  if (!isRoot) return 'only root can install packages';
  if (find('apt-get') === undefined) return 'this system has no apt';
  console.log(`Installing these packages into the system, with apt: ${names.join(', ')}`);
  const install = (...some) => apt('-y', '--no-install-recommends', 'install', ...some);
  if (install(...names).ok) return undefined;
  // A fresh machine has no package lists, and old lists name files that are gone.
  const update = apt('update');
  if (install(...names).ok) return undefined;
  // One package that this distribution lacks must not keep out the others.
  const failures = names.map((name) => install(name).text).filter(Boolean);
  return failures.length === 0 ? undefined : [update.text, ...failures].filter(Boolean).join('; ');
}

export function isInstalled({ program, file }) {
  return file === undefined ? find(program) !== undefined : existsSync(file);
}

function apt(...args) {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  return capture('apt-get', ['-o', 'DPkg::Lock::Timeout=120', '-qq', ...args], { env });
}
