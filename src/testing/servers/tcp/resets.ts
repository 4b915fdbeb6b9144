/** Resets the connections between servers, at once or at the next message. */

import type { Cluster } from '../../cluster.ts';
import type { Reset, ResetMoment } from '../../schedules/fault.ts';
import type { TcpEnd } from './tcp-end.ts';

export class Resets {
  readonly #cluster: Cluster;
  readonly #open: ReadonlySet<TcpEnd>;
  /** The resets that wait for a message. Equal ones share a key, because they would strike together. */
  readonly #waiting = new Map<string, Reset>();

  constructor(cluster: Cluster, open: ReadonlySet<TcpEnd>) {
    this.#cluster = cluster;
    this.#open = open;
  }

  add(reset: Reset): void {
    if (reset.after === undefined) return this.#strike(reset);
    const key = JSON.stringify([reset.after, reset.nodes]);
    if (this.#waiting.has(key)) return;
    this.#waiting.set(key, reset);
    this.#cluster.onFault?.({ kind: 'reset-waits', reset });
  }

  cancel(): void {
    this.#waiting.clear();
  }

  /** Called when a server has sent or read data at `end`. */
  dataPassed(end: TcpEnd, moment: ResetMoment): void {
    for (const [key, reset] of this.#waiting) {
      if (reset.after !== moment || !concerns(reset, end)) continue;
      this.#waiting.delete(key);
      // The server first goes on until it waits, so it can carry out a request that it has read.
      this.#cluster.plan(() => this.#strike(reset));
    }
  }

  #strike(reset: Reset): void {
    const cluster = this.#cluster;
    cluster.trace.add(cluster.now, '*', 'reset', reset.nodes.join(','));
    cluster.onFault?.({ kind: 'reset', reset });
    for (const end of this.#open) if (concerns(reset, end)) end.reset();
  }
}

function concerns({ nodes }: Reset, { servers }: TcpEnd): boolean {
  return servers.some((name) => nodes.includes(name));
}
