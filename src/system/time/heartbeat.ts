/**
 * Tells a busy thread from one that hangs. Under overload, one turn of the event loop can take many seconds, and no
 * timer fires meanwhile. So a heartbeat is also sent when a server begins or ends a request.
 */

import { performance as nodePerformance } from 'node:perf_hooks';
// Under fake timers, the global functions would make a healthy thread look blocked.
import { clearInterval, setInterval } from 'node:timers';

/** The share of the time for which a saturated event loop is active. */
const saturatedShare = 0.9;

/** The work of a thread since it started. */
export interface Workload {
  /** How long the event loop has been active, and not waiting for I/O. */
  readonly activeMs: number;
  /** How often a server has made progress with a request. */
  readonly steps: number;
  /** Whether an event-loop check already reports the thread as blocked, so that no timeout needs to. */
  readonly isBlocked?: boolean;
}

const heartbeats = new Set<Heartbeat>();
let steps = 0;

/** An object, so that the simulator can replace the methods. */
export const thisThread = {
  /** Sends `heartbeat` also when a server makes progress, until it is stopped. */
  add(heartbeat: Heartbeat): void {
    heartbeats.add(heartbeat);
  },
  /** Called when a server begins or ends a request. */
  progressed(): void {
    steps += 1;
    for (const heartbeat of heartbeats) heartbeat.beatIfDue();
  },
};

export function workload(): Workload {
  try {
    // The global `performance` may be that of a test's fake clock.
    return { activeMs: nodePerformance.eventLoopUtilization().active, steps };
  } catch {
    // A runtime other than Node.js may lack the method. Its thread then never counts as saturated.
    return { activeMs: 0, steps };
  }
}

/** Whether the thread has worked on requests with hardly a break, in the `ms` between two readings. */
export function isSaturated(before: Workload, now: Workload, ms: number): boolean {
  const isActive = now.activeMs - before.activeMs >= saturatedShare * ms;
  return isActive && (now.steps > before.steps || now.isBlocked === true);
}

/** Calls a function at intervals, as long as the thread makes progress. It does not keep the process alive. */
export class Heartbeat {
  readonly #intervalMs: number;
  readonly #send: (workload: Workload) => void;
  readonly #timer: NodeJS.Timeout;
  #sentAt = performance.now();

  constructor(intervalMs: number, send: (workload: Workload) => void) {
    this.#intervalMs = intervalMs;
    this.#send = send;
    this.#timer = setInterval(() => this.#beat(), intervalMs).unref();
    thisThread.add(this);
  }

  beatIfDue(): void {
    if (performance.now() - this.#sentAt >= this.#intervalMs) this.#beat();
  }

  stop(): void {
    clearInterval(this.#timer);
    heartbeats.delete(this);
  }

  #beat(): void {
    this.#sentAt = performance.now();
    this.#send(workload());
  }
}
