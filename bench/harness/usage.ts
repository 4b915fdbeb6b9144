/** What processes cost, as the kernel counts it: CPU time and memory. Linux. */

import { readFileSync, readdirSync } from 'node:fs';

/** CPU time of a process so far, all threads, in milliseconds; to the microsecond, unlike `/proc/…/stat`. */
export function cpuMs(pid: number): number {
  return readdirSync(`/proc/${pid}/task`).reduce(
    (sum, task) => sum + threadCpuMs(pid, Number(task)),
    0,
  );
}

/** As {@link cpuMs}, for one thread; by default the main thread. */
export function threadCpuMs(pid: number, task = pid): number {
  const [onCpuNs = '0'] = readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8').split(' ');
  return Number(onCpuNs) / 1e6;
}

export interface Memory {
  /** Resident, pages shared with other processes counted in each. */
  readonly residentMb: number;
  /** Its own pages, and its share of the shared ones. */
  readonly proportionalMb: number;
}

export function memoryOf(pid: number): Memory {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  return { residentMb: megabytes(text, 'Rss'), proportionalMb: megabytes(text, 'Pss') };
}

function megabytes(text: string, field: string): number {
  const [, kilobytes = 'NaN'] = new RegExp(`^${field}: +(\\d+) kB`, 'm').exec(text) ?? [];
  return Number(kilobytes) / 1_024;
}
