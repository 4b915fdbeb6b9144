/**
 * Simulates the main thread's copy of a node's service catalogue. The copy is updated from the engine at random times,
 * and a restarted engine resumes from the copy. Also checks the catalogue's invariants after each engine step.
 */

import { resumeVersionSkip } from '../../catalogue/order.ts';
import type { CatalogueLimits, CatalogueStart } from '../../catalogue/settings.ts';
import type { CatalogueView } from '../../catalogue/view.ts';
import type { Command } from '../../core/input.ts';
import type { OwnerDelta, OwnerHead } from '../../model/messages/catalogue-message.ts';
import type { Random } from '../../utils/random.ts';
import { CatalogueChecker } from '../invariants/catalogue-checker.ts';
import type { CheckedNode, PutServices } from '../invariants/catalogue-checker.ts';
import {
  describeHead,
  describeState,
  nothing,
  sameState,
  stateOf,
} from '../invariants/catalogue-history.ts';
import type { CatalogueHistory, OwnerState } from '../invariants/catalogue-history.ts';

/**
 * The probability that the main thread updates its copy of the catalogue after an engine step.
 * The value is low, so that the copy is often outdated when a test crashes an engine.
 */
const readRate = 0.05;

/**
 * Selects how much of a node's catalogue is checked. With `own`, the checker examines only the node's own services. The
 * checker also records those services, so that other nodes can check their copies.
 */
export type CatalogueChecks = 'all' | 'own' | 'none';

interface KnownOwner {
  readonly head: OwnerHead;
  readonly state: OwnerState;
}

export class CatalogueCopy {
  readonly #node: CheckedNode;
  readonly #history: CatalogueHistory;
  readonly #checks: CatalogueChecks;
  readonly #random: Random;
  readonly #known = new Map<string, KnownOwner>();
  /** The names of the members whose services have changed since the previous engine step. */
  readonly #stepMarks = new Set<string>();
  readonly #unreadMarks = new Set<string>();
  #checker: CatalogueChecker;
  #limits: CatalogueLimits | undefined;
  #lastEpoch = 0;
  #problem: string | undefined;

  constructor(
    node: CheckedNode,
    setup: {
      readonly history: CatalogueHistory;
      readonly random: Random;
      readonly checks: CatalogueChecks;
    },
  ) {
    this.#node = node;
    this.#history = setup.history;
    this.#random = setup.random;
    this.#checks = setup.checks;
    this.#checker = this.#newChecker();
  }

  get problem(): string | undefined {
    return this.#problem ?? this.#checker.problem;
  }

  /** The services that this node will offer after the engine has applied all of the user's pending requests. */
  get wanted(): ReadonlyMap<string, Uint8Array> {
    return this.#checker.wanted;
  }

  /** The limits with which this machine last opened its catalogue, or `undefined` if it never did. */
  get limits(): CatalogueLimits | undefined {
    return this.#limits;
  }

  /**
   * Returns the settings with which a new process opens its catalogue. `epoch` identifies this run of the process, and
   * always differs from the previous epoch.
   */
  opening(limits: CatalogueLimits, wallMs: number): CatalogueStart {
    this.#limits = limits;
    const ms = Math.floor(wallMs);
    this.#lastEpoch = ms === this.#lastEpoch ? ms + 1 : ms;
    return { limits, epoch: this.#lastEpoch };
  }

  /** Drops the main thread's copy of the catalogue, because a new process starts with no state. */
  forget(): undefined {
    this.#known.clear();
    this.#begin();
  }

  /**
   * Returns the start state for a restarted engine. The state comes from the main thread's copy of the catalogue, which
   * can lack the latest changes. To restore the node's own services, the caller must send the returned `services` in a
   * `put-services` command.
   *
   * `without` lists the services that the user deregistered while no engine was running.
   */
  resuming(
    without: readonly string[] = [],
  ): { readonly start: CatalogueStart; readonly services: PutServices } | undefined {
    const limits = this.#limits;
    if (limits === undefined || this.#node.catalogue === undefined) return undefined;
    this.#agreeOnEpochs(this.#node.catalogue);
    const wanted = new Map(this.wanted);
    for (const id of without) wanted.delete(id);
    const own = this.#known.get(this.#node.name);
    const services = [...wanted].map(([id, body]) => ({ id, body }));
    const gone = [...(own?.state.keys() ?? [])].filter((id) => !wanted.has(id));
    const epoch = own?.head.epoch ?? this.#lastEpoch;
    const version = (own?.head.version ?? 0) + resumeVersionSkip;
    // As on a real node, each engine restart raises the version of the node's services, even if they are unchanged.
    const { name } = this.#node;
    this.#known.set(name, { head: { owner: name, epoch, version }, state: own?.state ?? nothing });
    const resume = [...this.#known.values()].map(({ head, state }): OwnerDelta => {
      const entries = [...state.values()].toSorted((a, b) => a.version - b.version);
      return { owner: head.owner, epoch: head.epoch, from: 0, to: head.version, entries };
    });
    this.#begin();
    return {
      start: { limits, epoch, resume },
      services: [...services, ...gone.map((id) => ({ id, body: null }))],
    };
  }

  /** Called when the user gives the engine a command. */
  commanded(id: number, command: Command): void {
    if (command.kind === 'put-services') this.#checker.asked(id, command.services);
  }

  answered(id: number, isDone: boolean): void {
    if (!isDone) this.#checker.refused(id);
  }

  /** Called when the engine reports that the services of the member `owner` have changed. */
  changed(owner: string): void {
    this.#stepMarks.add(owner);
    this.#unreadMarks.add(owner);
  }

  /** Called after each step of the engine. */
  stepped(): void {
    const { catalogue } = this.#node;
    if (catalogue === undefined) return;
    if (this.#checks !== 'none') this.#checker.stepped(this.#stepMarks);
    if (this.#stepMarks.size > 0) this.#stepMarks.clear();
    if (this.#unreadMarks.size > 0 && this.#random() < readRate) this.#readChanges(catalogue);
  }

  /** Updates the main thread's copy of the catalogue, and runs all invariant checks. */
  complete(): void {
    const { catalogue } = this.#node;
    if (catalogue === undefined) return;
    if (this.#checks !== 'none') this.#checker.complete();
    this.#readChanges(catalogue);
    for (const { owner } of catalogue.heads()) this.#compare(catalogue, owner);
    for (const owner of this.#known.keys()) this.#compare(catalogue, owner);
  }

  #begin(): void {
    this.#problem ??= this.#checker.problem;
    this.#stepMarks.clear();
    this.#unreadMarks.clear();
    this.#checker = this.#newChecker();
  }

  #newChecker(): CatalogueChecker {
    return new CatalogueChecker(this.#node, {
      history: this.#history,
      isFull: this.#checks === 'all',
      known: this.#known,
    });
  }

  #readChanges(catalogue: CatalogueView): void {
    for (const owner of this.#unreadMarks) this.#take(catalogue, owner);
    this.#unreadMarks.clear();
  }

  /** Applies the engine's changes for one member to the main thread's copy. Fails the test if a version is skipped. */
  #take(catalogue: CatalogueView, owner: string): void {
    const before = this.#known.get(owner);
    const delta = catalogue.since(owner, before?.head);
    if (delta === undefined) return;
    const { epoch, from, to, entries } = delta;
    if (catalogue.head(owner) === undefined) {
      if (epoch !== 0 || entries.length > 0) this.#fail(`reports ${owner}, which it dropped`);
      this.#known.delete(owner);
      return;
    }
    const isSameEpoch = before?.head.epoch === epoch;
    if (from > 0 && (!isSameEpoch || from > before.head.version)) {
      this.#fail(`reports ${owner} from ${epoch}.${from} after ${describeHead(before?.head)}`);
    }
    const state = new Map(from === 0 ? nothing : (before?.state ?? nothing));
    let last = from;
    for (const entry of entries) {
      if (entry.version <= last || entry.version > to || (from === 0 && entry.body === null)) {
        this.#fail(`reports ${owner} ${entry.id}@${entry.version} after @${last}, up to @${to}`);
      }
      last = entry.version;
      if (entry.body === null) state.delete(entry.id);
      else state.set(entry.id, entry);
    }
    this.#known.set(owner, { head: { owner, epoch, version: to }, state });
    if (this.#checks === 'all') this.#compare(catalogue, owner);
  }

  /** Checks that the main thread and the engine have the same services for the member `owner`. */
  #compare(catalogue: CatalogueView, owner: string): void {
    const reported = this.#known.get(owner);
    const head = catalogue.head(owner);
    const state = stateOf(catalogue, owner);
    // Version 0 means that the member has no services. In that case, the epochs are allowed to differ.
    const isNothing = (reported?.head.version ?? 0) === 0 && (head?.version ?? 0) === 0;
    const isSame = reported?.head.epoch === head?.epoch && reported?.head.version === head?.version;
    if ((isSame || isNothing) && sameState(reported?.state ?? nothing, state)) return;
    this.#fail(
      `reported ${describeHead(reported?.head)} ${describeState(reported?.state ?? nothing)}, ` +
        `but has ${describeHead(head)} ${describeState(state)}`,
    );
  }

  /**
   * Updates the main thread's copy for each member that has appeared, disappeared or restarted its registry.
   * On a real node, the main thread learns of these changes at once, together with the membership changes.
   */
  #agreeOnEpochs(catalogue: CatalogueView): void {
    for (const owner of this.#unreadMarks) {
      const known = this.#known.get(owner);
      if (known?.head.epoch !== catalogue.head(owner)?.epoch) this.#take(catalogue, owner);
    }
  }

  #fail(problem: string): void {
    this.#problem ??= `catalogue: ${problem}`;
  }
}
