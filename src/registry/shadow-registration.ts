/**
 * The registration of one service in the shadow of a dual registry. The shadow is only being evaluated, so it
 * must neither delay the program nor stay behind for good when it has refused a call.
 */

import { backOffMs } from '../utils/back-off.ts';
import { errorCode } from '../utils/error-message.ts';
import type { Registration } from './api.ts';
import type { Clock } from './clock.ts';

export interface ShadowTools {
  readonly clock: Clock;
  register(this: void): Promise<Registration>;
  failed(this: void, call: string, error: unknown): void;
}

/** A call that the shadow has not accepted yet. */
interface Due {
  readonly call: string;
  work(this: void, registration: Registration): Promise<void> | void;
}

const retries = { firstMs: 1_000, maxMs: 30_000 };

export class ShadowRegistration {
  readonly #tools: ShadowTools;
  /** The calls that are due, oldest first, by what they set. A later call replaces the one that sets the same. */
  readonly #due = new Map<string, Due>();
  /** The error of the latest call that has failed, by what it sets, until such a call succeeds. */
  readonly #errors = new Map<string, unknown>();
  #registration: Registration | undefined;
  #running: Promise<void> | undefined;
  #cancelRetry: (() => void) | undefined;
  #failures = 0;
  #hasEnded = false;

  constructor(tools: ShadowTools) {
    this.#tools = tools;
  }

  get registration(): Registration | undefined {
    return this.#registration;
  }

  /** Whether the shadow has yet to accept the service or a call. */
  get isBehind(): boolean {
    return this.#registration === undefined || this.#due.size > 0;
  }

  /** Registers the service if necessary, and makes all calls that are due. Never rejects. */
  catchUp(): Promise<void> {
    this.#cancelRetry?.();
    this.#running ??= this.#catchUp();
    return this.#running;
  }

  /** Makes a call after all earlier calls, and repeats it while the server refuses it. Never rejects. */
  async set(what: string, call: string, work: Due['work']): Promise<void> {
    if (this.#hasEnded) return;
    this.#due.delete(what);
    this.#due.set(what, { call, work });
    // A refused registration keeps its back-off, however often the program reports or updates.
    if (this.#registration === undefined && this.#running === undefined) return;
    await this.catchUp();
  }

  /** Waits for the running calls. Rejects if the shadow lists the service, but has not accepted the call for `what`. */
  async accepted(what: string): Promise<void> {
    await this.#running;
    if (this.#errors.has(what)) throw this.#errors.get(what);
  }

  /** Forgets a call that a later call of another kind has undone. */
  drop(what: string): void {
    this.#due.delete(what);
  }

  /** Stops the retries. Resolves to the registration, if there is one when the running call has ended. */
  async end(): Promise<Registration | undefined> {
    this.#hasEnded = true;
    this.#cancelRetry?.();
    this.#due.clear();
    await this.#running;
    return this.#registration;
  }

  async #catchUp(): Promise<void> {
    const isRefused = (await this.#register()) || (await this.#callAll());
    this.#running = undefined;
    this.#failures = isRefused ? this.#failures + 1 : 0;
    if (this.#hasEnded) return;
    if (isRefused) {
      const delayMs = backOffMs(this.#failures, retries);
      this.#cancelRetry = this.#tools.clock.after(delayMs, () => void this.catchUp());
    } else if (this.#due.size > 0) await this.catchUp();
  }

  /** Returns whether the server has refused the service. */
  async #register(): Promise<boolean> {
    try {
      this.#registration ??= await this.#tools.register();
      return false;
    } catch (error) {
      const isRefused = this.#report('register', error);
      this.#hasEnded ||= !isRefused;
      return isRefused;
    }
  }

  /** Returns whether the server has refused a call. The other calls are made all the same. */
  async #callAll(): Promise<boolean> {
    const registration = this.#registration;
    let isRefused = false;
    // The iterator also visits the calls that are added meanwhile.
    for (const [what, due] of this.#due) {
      try {
        if (registration !== undefined) await due.work(registration);
        this.#errors.delete(what);
      } catch (error) {
        this.#errors.set(what, error);
        if (this.#report(due.call, error)) {
          isRefused = true;
          continue;
        }
      }
      if (this.#due.get(what) === due) this.#due.delete(what);
    }
    return isRefused;
  }

  /** Reports an error. Returns whether it is a refusal by the server, which can end. Other errors would only recur. */
  #report(call: string, error: unknown): boolean {
    this.#tools.failed(call, error);
    return errorCode(error) === 'ERR_BACKEND';
  }
}
