/**
 * Measures how long the machine holds processes back, so that a busy machine is not taken for a fault of the product.
 * Linux counts for each thread how long it was ready to run but had no CPU. Elsewhere only this process is measured,
 * by how late its timer fires.
 */

import { readdirSync, readFileSync } from 'node:fs';

const sampleEveryMs = 500;

interface Sample {
  readonly at: number;
  /** By thread: how long it has waited since the sample before. */
  readonly waitedMs: ReadonlyMap<string, number>;
}

export class Starvation implements Disposable {
  readonly #pids: () => readonly number[];
  readonly #timer = setInterval(() => this.#sample(), sampleEveryMs);
  readonly #samples: Sample[] = [];
  /** When each thread was first seen; those of the first sample were always there. */
  readonly #seenAt = new Map<string, number>();
  #totals: ReadonlyMap<string, number> | undefined;
  #sampledAt = performance.now();

  /** `pids`: the processes to measure beside this one. */
  constructor(pids: () => readonly number[]) {
    this.#pids = pids;
  }

  /**
   * The longest that any one thread has waited in all, since this time of `performance.now()`. Threads that began
   * after `bornBefore` are left out.
   */
  since(time: number, bornBefore = Infinity): number {
    this.#sample();
    const sums = new Map<string, number>();
    for (const { waitedMs } of this.#samples.filter(({ at }) => at > time)) {
      for (const [thread, ms] of waitedMs) sums.set(thread, (sums.get(thread) ?? 0) + ms);
    }
    const older = [...sums].filter(
      ([thread]) => (this.#seenAt.get(thread) ?? -Infinity) < bornBefore,
    );
    return Math.max(0, ...older.map(([, ms]) => ms));
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const at = performance.now();
    const totals = new Map([process.pid, ...this.#pids()].flatMap(waitsOf));
    const before = this.#totals ?? totals;
    const waitedMs = new Map([['timer', Math.max(0, at - this.#sampledAt - sampleEveryMs)]]);
    for (const [thread, ms] of totals) {
      if (!before.has(thread)) this.#seenAt.set(thread, at);
      const more = ms - (before.get(thread) ?? 0);
      if (more > 0) waitedMs.set(thread, more);
    }
    this.#samples.push({ at, waitedMs });
    this.#totals = totals;
    this.#sampledAt = at;
  }
}

/** How long each thread of a process has waited for a CPU since it began. */
function waitsOf(pid: number): readonly (readonly [thread: string, ms: number])[] {
  return unlessGone(() => readdirSync(`/proc/${pid}/task`)).flatMap((thread) =>
    unlessGone(() => {
      const [, waitedNs] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(
        ' ',
      );
      return [[thread, Number(waitedNs) / 1e6] as const];
    }),
  );
}

function unlessGone<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch {
    return [];
  }
}
