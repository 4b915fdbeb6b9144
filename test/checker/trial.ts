/** One subject with its processes: plays scripts on it, and judges each. */

import { setTimeout as pause } from 'node:timers/promises';

import type { ObservedRegistry } from 'folkmoot/observer';
import type { Subscription } from 'rxjs';

import { errorMessage } from '../../src/utils/error-message.ts';
import type { Child } from '../support/processes/child.ts';
import { History } from './history.ts';
import type { Call, View } from './history.ts';
import { followView } from './program.mjs';
import type { Owner } from './program.mjs';
import { calls } from './script.ts';
import type { Step } from './script.ts';
import { Starvation } from './starvation.ts';
import { instancesOf } from './subject.ts';
import type { Repair, Fixture, Subject, Witness } from './subject.ts';

const lookEveryMs = 100;
const firstPort = 1_000;
/** How many lines of each process a failure shows. */
const lastLines = 4;

export class Trial implements Witness, AsyncDisposable {
  /** How often each fault has struck. */
  readonly faults = new Map<string, number>();
  readonly history: History;
  /** What happened in the last round, and when. */
  log: string[] = [];
  /** The steps of the last round, up to its first violation. */
  played: Step[] = [];
  calls = 0;
  readonly #subject: Subject;
  readonly #instances: readonly string[];
  readonly #parts: AsyncDisposable[] = [];
  readonly #watched: (() => Readonly<Record<string, Child | undefined>>)[] = [];
  readonly #starvation = new Starvation(() =>
    this.#children.flatMap(([, one]) => one.process.pid ?? []),
  );
  readonly #owners = new Map<string, Owner>();
  readonly #readers = new Map<string, Subscription>();
  /** The last call for each instance that has not returned. */
  readonly #running = new Map<string, Promise<void>>();
  #fixture: Fixture | undefined;
  #repair: Repair | void = undefined;
  #beganAt = performance.now();

  constructor(subject: Subject) {
    const { ttlMs } = subject;
    this.#subject = subject;
    this.#instances = instancesOf(subject);
    this.history = new History({
      graceMs: ttlMs,
      nameOf: (port) => this.#instances[port - firstPort] ?? `port ${port}`,
      // Owners renew after a third of the TTL, so no shorter wait can make one miss it. A process that is starting
      // always waits on a busy machine, and has nothing to renew yet.
      wasStarved: () => {
        const now = performance.now();
        return this.#starvation.since(now - 1.25 * ttlMs, now - 2 * ttlMs) > ttlMs / 2;
      },
    });
  }

  /**
   * Registers all instances, plays the script, and deregisters all. Readers have to agree after each of the three, and
   * after the script no sooner than `quietMs`: what is no longer renewed vanishes only after a TTL. Returns the
   * violations.
   */
  async play(script: readonly Step[], quietMs: number): Promise<readonly string[]> {
    const fixture = (this.#fixture ??= await this.#subject.open(this));
    const { violations } = this.history;
    this.log = [];
    this.played = [];
    this.#beganAt = performance.now();
    const all = (verb: string) => this.#instances.map((instance): Step => [verb, instance]);
    for (const [steps, waitMs, isInspected] of [
      [all('register'), 0, false],
      [script, quietMs, true],
      [all('deregister'), 0, false],
    ] as const) {
      for (const step of steps) {
        if (violations.length > 0) return violations;
        if (steps === script) this.#begin(step);
        await this.#take(fixture, step);
      }
      await this.#take(fixture, ['repair']);
      await pause(waitMs);
      await this.#settle(isInspected ? fixture : undefined);
    }
    this.history.endExcuses();
    return violations;
  }

  /** The last lines of each process that runs. */
  get lastWords(): readonly string[] {
    return this.#children.flatMap(([name, { lines }]) =>
      lines.slice(-lastLines).map((line) => `${name}: ${line.slice(0, 300)}`),
    );
  }

  keep<T extends AsyncDisposable>(part: T): T {
    this.#parts.push(part);
    return part;
  }

  watch(children: () => Readonly<Record<string, Child | undefined>>): void {
    this.#watched.push(children);
  }

  born(name: string, owner: Owner): void {
    this.#owners.set(name, owner);
  }

  died(name: string): void {
    this.#readers.get(name)?.unsubscribe();
    this.history.forget(name);
    if (!this.#owners.delete(name)) return;
    const instances = this.#named(name);
    for (const instance of instances) this.#running.delete(instance);
    this.history.died(instances.map((instance) => this.portOf(instance)));
  }

  read(name: string, registry: ObservedRegistry): void {
    this.#readers.set(
      name,
      followView(registry, (view) => this.shown(name, view)),
    );
  }

  shown(name: string, view: View): void {
    const { violations } = this.history;
    const known = violations.length;
    this.history.shown(name, view, performance.now());
    for (const violation of violations.slice(known)) this.#note(`VIOLATION: ${violation}`);
  }

  excuse(name: string, reason: string): void {
    this.history.excuse(
      this.#named(name).map((instance) => this.portOf(instance)),
      reason,
    );
  }

  violated(text: string): void {
    this.history.violations.push(text);
    this.#note(`VIOLATION: ${text}`);
  }

  portOf(instance: string): number {
    const index = this.#instances.indexOf(instance);
    if (index < 0) throw new Error(`there is no instance '${instance}'`);
    return firstPort + index;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#starvation[Symbol.dispose]();
    for (const reader of this.#readers.values()) reader.unsubscribe();
    for (const part of this.#parts.toReversed()) await part[Symbol.asyncDispose]();
  }

  get #children(): readonly (readonly [string, Child])[] {
    return this.#watched
      .flatMap((children) => Object.entries(children()))
      .flatMap(([name, child]) => (child === undefined ? [] : [[name, child] as const]));
  }

  #named(name: string): readonly string[] {
    return this.#instances.filter((instance) => instance.startsWith(name));
  }

  /** Any order of steps can be played, so that a script can be shrunk: a fault first repairs the one before it. */
  async #take(fixture: Fixture, [verb, argument = '']: Step): Promise<void> {
    if (verb === 'wait') return pause(Number(argument));
    if (Object.hasOwn(calls, verb)) return this.#call(argument, calls[verb as keyof typeof calls]);
    const repair = this.#repair;
    this.#repair = undefined;
    if (repair !== undefined) {
      this.history.repairing(performance.now());
      await repair();
    }
    if (verb === 'repair') return undefined;
    const fault = this.#subject.faults[verb];
    if (fault === undefined) throw new Error(`there is no step '${verb}'`);
    this.#repair = await fault.strike(fixture, argument);
    if (fault.isPreparation !== true) this.faults.set(verb, (this.faults.get(verb) ?? 0) + 1);
    return undefined;
  }

  /** Does not wait for the call, which may hang as long as a fault lasts. Calls for one instance stay in order. */
  #call(instance: string, state: Call['state']): void {
    const name = instance.charAt(0);
    const owner = this.#owners.get(name);
    if (owner === undefined) return;
    const isAlive = (): boolean => this.#owners.get(name) === owner;
    const running = Promise.resolve(this.#running.get(instance)).then(async () => {
      if (!isAlive()) return;
      this.calls += 1;
      const call = this.history.call(this.portOf(instance), state);
      const refusal = await owner(call);
      if (!isAlive()) return;
      if (refusal !== undefined) this.#note(`a call for ${instance} fails: ${refusal.reason}`);
      this.history.returned(call, refusal);
      if (this.#running.get(instance) === running) this.#running.delete(instance);
    });
    this.#running.set(instance, running);
  }

  async #settle(inspected: Fixture | undefined): Promise<void> {
    const { settleMsMax = 30_000 } = this.#subject;
    const since = performance.now();
    for (;;) {
      const differences = await this.#differences(inspected);
      if (differences.length === 0 || this.history.violations.length > 0) return;
      const waitedMs = performance.now() - since;
      if (waitedMs > settleMsMax && waitedMs - this.#starvation.since(since) > settleMsMax) {
        const seconds = Math.round(waitedMs / 1_000);
        for (const text of differences)
          this.violated(`after ${seconds} s without a fault, ${text}`);
        return;
      }
      await pause(Math.max(lookEveryMs, waitedMs / 10));
    }
  }

  async #differences(inspected: Fixture | undefined): Promise<readonly string[]> {
    const hanging = [...this.#running.keys()].map((name) => `a call for ${name} has not returned`);
    const differences = hanging.length > 0 ? hanging : this.history.differences();
    if (differences.length > 0 || inspected === undefined) return differences;
    try {
      return this.history.differences(Object.entries(await inspected.inspect()));
    } catch (error) {
      return [`a new reader fails: ${errorMessage(error)}`];
    }
  }

  #begin(step: Step): void {
    this.played.push(step);
    this.#note(step.join(' '));
  }

  #note(text: string): void {
    this.log.push(
      `${((performance.now() - this.#beganAt) / 1_000).toFixed(2).padStart(7)} s  ${text}`,
    );
  }
}
