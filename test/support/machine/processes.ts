/** What the system says about another process. macOS has no `/proc`, and small Linux images have no `ps`. */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

import { hasProc } from './host.ts';

/** Whether a process has exited. It may still be a zombie that its parent has not reaped. */
export function hasExited(pid: number | undefined): boolean {
  return /^(?:Z|$)/.test(hasProc ? fromProc(pid, 'State') : fromPs(pid, 'stat'));
}

export function residentBytes(pid: number | undefined): number {
  return parseInt(hasProc ? fromProc(pid, 'VmRSS') : fromPs(pid, 'rss'), 10) * 1024;
}

/** Returns `''` if there is no such process. */
function fromProc(pid: number | undefined, field: string): string {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return new RegExp(`^${field}:\\s+(.*)`, 'm').exec(status)?.[1] ?? '';
  } catch {
    return '';
  }
}

/** Returns `''` if there is no such process. */
function fromPs(pid: number | undefined, field: string): string {
  const args = ['-o', `${field}=`, '-p', String(pid)];
  const { error, stdout } = spawnSync('ps', args, { encoding: 'utf8' });
  if (error !== undefined) throw error;
  return stdout.trim();
}
