/** The object that `setTimeout`, `setInterval` and `setImmediate` return in a simulated process. */

interface TimerSetup {
  readonly ms: number;
  readonly isRepeated: boolean;
  /** Schedules a call of `timer.ring(timer.arming)` after `afterMs` virtual ms. */
  readonly arm: (timer: VirtualTimer, afterMs: number) => void;
}

/** Node.js fires a timer with a longer delay after 1 ms. */
export const timerMsMax = 2 ** 31 - 1;

/** The most recently assigned timer id. Ids start high, so that they do not collide with those of real timers. */
let lastId = 2 ** 40;

/** Maps numeric ids to timers, for `clearTimeout(id)`. A timer is added when it is converted to a number (`+timer`). */
const byNumber = new Map<number, VirtualTimer>();

/** Returns the simulated timer that `value` refers to, or `undefined`. */
export function virtualTimer(value: unknown): VirtualTimer | undefined {
  if (value instanceof VirtualTimer) return value;
  const isId = typeof value === 'number' || typeof value === 'string';
  return isId ? byNumber.get(Number(value)) : undefined;
}

/** A simulated timer with the common methods of Node.js's `Timeout`. Its `ref` and `unref` have no effect. */
export class VirtualTimer implements Disposable {
  readonly #call: () => void;
  readonly #setup: TimerSetup;
  readonly #id = ++lastId;
  #isOpen = true;
  #hasRung = false;
  #isReferenced = true;
  /** A counter that increases whenever the timer is scheduled. `ring` uses the counter to detect outdated calls. */
  arming = 0;

  constructor(call: () => void, setup: TimerSetup) {
    this.#call = call;
    this.#setup = setup;
  }

  /** Node.js has no public way to tell whether a timer is still due, so programs read this field. */
  get _destroyed(): boolean {
    return !this.#isOpen || this.#hasRung;
  }

  /** A module may have stored the real `clearTimeout`. That sets this field to `null`, and leaves a destroyed timer alone. */
  get _onTimeout(): (() => void) | null {
    return this.#isOpen ? this.#call : null;
  }

  set _onTimeout(call: (() => void) | null) {
    if (call === null) this.close();
  }

  /** Whether the timer has been neither closed nor refreshed since it had this `arming`. */
  isDue(arming: number): boolean {
    return this.#isOpen && arming === this.arming;
  }

  ring(arming: number): void {
    if (!this.isDue(arming)) return;
    this.#hasRung = true;
    if (this.#setup.isRepeated) this.refresh();
    else byNumber.delete(this.#id);
    this.#call();
  }

  refresh(): this {
    this.arming += 1;
    this.#hasRung = false;
    if (this.#isOpen) this.#setup.arm(this, this.#setup.ms);
    return this;
  }

  close(): this {
    this.#isOpen = false;
    byNumber.delete(this.#id);
    return this;
  }

  ref(): this {
    this.#isReferenced = true;
    return this;
  }

  unref(): this {
    this.#isReferenced = false;
    return this;
  }

  hasRef(): boolean {
    return this.#isReferenced;
  }

  [Symbol.toPrimitive](): number {
    if (this.#isOpen) byNumber.set(this.#id, this);
    return this.#id;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
