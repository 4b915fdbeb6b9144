/** A service that is registered in both registries of a dual registry. */

import type { ServiceMode } from '../model/services/service.ts';
import { within } from '../system/time/within.ts';
import type { DrainOptions, Registration, ServiceChange, ServiceInstance } from './api.ts';
import { LocalRegistration } from './own-services/local-registration.ts';
import { comeBackWhen } from './own-services/served-by.ts';
import type { IsWell } from './own-services/served-by.ts';
import { copyOf, given } from './own-services/service-input.ts';
import type { ShadowRegistration } from './shadow-registration.ts';

/** How long a call waits for the shadow. A healthy shadow has answered by then, and a slow one catches up later. */
export const shadowWaitMs = 250;

interface RegistrationTools {
  inShadow(this: void, call: string, work: () => Promise<void>): Promise<void>;
  /** Called when the deregistration in the shadow begins. */
  leaving(this: void, left: Promise<void>): void;
  ended(this: void): void;
}

type Work = (registration: Registration) => Promise<void>;

export class TwoRegistrations implements Registration {
  readonly #first: Registration;
  readonly #second: ShadowRegistration;
  readonly #tools: RegistrationTools;
  /** All updates so far, merged. The shadow may have missed any of them. */
  #changes: ServiceChange = {};
  /** The mode that an update sends to the shadow. Later calls change it, so that a retry does not undo them. */
  #mode: ServiceMode = 'serving';
  /** Counts the drains. They reach the shadow at once, so an earlier update must not undo them there. */
  #drains = 0;
  #left: Promise<void> | undefined;

  constructor(first: Registration, second: ShadowRegistration, tools: RegistrationTools) {
    this.#first = first;
    this.#second = second;
    this.#tools = tools;
  }

  get service(): string {
    return this.#first.service;
  }

  get id(): string {
    return this.#first.id;
  }

  get instance(): ServiceInstance | undefined {
    return this.#first.instance;
  }

  has(registration: Registration): boolean {
    return registration === this.#first || registration === this.#second.registration;
  }

  /** The program's calls hide a slow or refusing shadow. This waits for it, and rejects with its error. */
  acceptedByShadow(what: 'maintenance' | 'mode'): Promise<void> {
    return this.#second.accepted(what);
  }

  async update(change: ServiceChange): Promise<void> {
    // The mode stays out of the merged changes, because `maintenance` and `drain` set it too.
    const { mode, ...fields } = copyOf({ ...change });
    const drains = this.#drains;
    await this.#first.update(change);
    this.#changes = { ...this.#changes, ...given(fields) };
    if (mode === undefined || this.#drains !== drains)
      return this.#follow('fields', 'update', (one) => one.update(this.#changes));
    this.#mode = mode;
    this.#second.drop('drain');
    this.#second.drop('maintenance');
    await this.#follow('mode', 'update', (one) =>
      one.update({ ...this.#changes, mode: this.#mode }),
    );
  }

  async maintenance(isOn: boolean, reason?: string): Promise<void> {
    await this.#first.maintenance(isOn, reason);
    if (this.#mode !== 'draining') this.#mode = isOn ? 'maintenance' : 'serving';
    await this.#follow('maintenance', 'maintenance', (one) => one.maintenance(isOn, reason));
  }

  /** Drains both at once, so that the clients of both have the same grace period. */
  async drain(options?: DrainOptions): Promise<void> {
    this.#drains += 1;
    const drained = this.#drainShadow(options);
    await this.#first.drain(options);
    await within(shadowWaitMs, drained);
  }

  /** Called when both registries drain as a whole. A retry of an earlier call must not offer the service again. */
  registryDrains(options: DrainOptions | undefined): void {
    this.#drains += 1;
    if (this.#second.isBehind) void this.#drainShadow(options); // Never rejects.
  }

  async report(...report: Parameters<Registration['report']>): Promise<void> {
    // The report reaches the shadow only after the earlier writes to both registries, and these may hang.
    const { registration } = this.#second;
    const [check, status, output = ''] = report;
    if (registration instanceof LocalRegistration && typeof output === 'string') {
      registration.renew(check, status, output);
    }
    await this.#first.report(...report);
    await this.#follow(`check ${check}`, 'report', (one) => one.report(...report));
  }

  /** Each registration expires, and comes back, by its own checks. */
  set isWell(isWell: IsWell) {
    comeBackWhen(this.#first, isWell);
    void this.#second.set('return', 'register', (one) => comeBackWhen(one, isWell)); // Never rejects.
  }

  async deregister(): Promise<void> {
    await Promise.all([this.#first.deregister(), within(shadowWaitMs, this.leaveShadow())]);
    this.#tools.ended();
  }

  /** Deregisters the service in the shadow. Never rejects. */
  leaveShadow(): Promise<void> {
    if (this.#left !== undefined) return this.#left;
    const leave = async (): Promise<void> => (await this.#second.end())?.deregister();
    this.#left = this.#tools.inShadow('deregister', leave);
    this.#tools.leaving(this.#left);
    return this.#left;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    return this.deregister();
  }

  #drainShadow(options: DrainOptions | undefined): Promise<void> {
    this.#mode = 'draining';
    return this.#second.set('drain', 'drain', (one) => one.drain(options));
  }

  #follow(what: string, call: string, work: Work): Promise<void> {
    return within(shadowWaitMs, this.#second.set(what, call, work));
  }
}
