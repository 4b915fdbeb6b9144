/** What processes cost, as the kernel counts it: CPU time and memory. Linux. */

import { closeSync, openSync, readFileSync, readSync, readdirSync } from 'node:fs';
import { pause } from './pause.ts';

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

/** The CPU time of a process during `work`, and until it is idle again. By default, all threads count. */
export async function cpuMsDuring(
  pid: number,
  work: () => Promise<unknown>,
  usedMs: (pid: number) => number = cpuMs,
): Promise<number> {
  const whenIdle = async (): Promise<number> => {
    for (let before = -Infinity; ; await pause(10)) {
      const now = usedMs(pid);
      if (now - before < 0.5 && !isRunnable(pid)) return now;
      before = now;
    }
  };
  const before = await whenIdle();
  await work();
  return (await whenIdle()) - before;
}

/** Whether the main thread of a process runs, or waits for a core. */
function isRunnable(pid: number): boolean {
  return readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') R ');
}

/** Measures the most CPU time of this thread between two ticks of a 10 ms timer. The result ends that, and returns it. */
export function watchStalls(): () => number {
  // The file stays open, because the cost of each tick is part of what a benchmark measures.
  const file = openSync('/proc/thread-self/schedstat', 'r');
  const text = Buffer.alloc(64);
  const usedMs = (): number =>
    parseInt(text.toString('latin1', 0, readSync(file, text, 0, text.length, 0)), 10) / 1e6;
  let [last, longest] = [usedMs(), 0];
  const tick = (): void => {
    const now = usedMs();
    longest = Math.max(longest, now - last);
    last = now;
  };
  const timer = setInterval(tick, 10);
  return () => {
    tick();
    clearInterval(timer);
    closeSync(file);
    return longest;
  };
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

/** The most resident memory that a process has had. */
export function peakMemoryMb(pid: number): number {
  return megabytes(readFileSync(`/proc/${pid}/status`, 'utf8'), 'VmHWM');
}

function megabytes(text: string, field: string): number {
  const [, kilobytes = 'NaN'] = new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(text) ?? [];
  return Number(kilobytes) / 1_024;
}
