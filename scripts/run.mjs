/** Helpers with which the other scripts run programs and report their failures. */

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The root of the repository. Programs run in this folder by default. */
export const root = fileURLToPath(new URL('..', import.meta.url));

/** Runs a program and returns what it wrote; never throws. */
export function capture(command, args, options = {}) {
  const result = spawnSync(command, args, {
    cwd: root,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
    ...options,
  });
  const stdout = result.stdout ?? '';
  const stderr = result.stderr ?? '';
  const ok = result.status === 0;
  return { ok, stdout, stderr, text: ok ? '' : reason(result, stderr || stdout) };
}

/** Runs a program and shows its output. Returns whether it succeeded. */
export function show(command, args, options = {}) {
  const result = spawnSync(command, args, { cwd: root, stdio: 'inherit', ...options });
  if (result.error) console.error(`${command}: ${result.error.message}`);
  return result.status === 0;
}

export const isRoot = process.getuid?.() === 0;

/** These folders are often missing from an ordinary user's `PATH`. */
const adminPaths = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

/** The path of a program, or `undefined` if it is not installed. */
export function find(program) {
  const paths = [...(process.env['PATH'] ?? '').split(delimiter), ...adminPaths];
  return paths.map((path) => join(path, program)).find((path) => existsSync(path));
}

export function readIfThere(path) {
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

const reasonBytesMax = 2_000;

function reason(result, output) {
  if (result.error) return result.error.message;
  const how = result.signal ? `ended by ${result.signal}` : `exit ${result.status}`;
  return `${how}: ${output.trim().slice(-reasonBytesMax)}`;
}
