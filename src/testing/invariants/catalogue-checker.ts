/**
 * Checks a node's catalogue after each engine step. The copy of a member's services must match a version that the
 * member really had. The copy must never go back to an older version. Every service in the catalogue must belong to a
 * known member.
 */

import type { CatalogueView } from '../../catalogue/view.ts';
import type { OwnerHead } from '../../model/messages/catalogue-message.ts';
import type { Member } from '../../model/members/member.ts';
import {
  describeHead,
  describeState,
  isBefore,
  nothing,
  sameBody,
  sameState,
  stateOf,
} from './catalogue-history.ts';
import type { CatalogueHistory, OwnerState } from './catalogue-history.ts';

/** Maximum number of members for which the whole catalogue is checked after every engine step. */
const ownersSwept = 16;
/**
 * Number of engine steps between two full checks of a catalogue that has more than `ownersSwept` members. In between,
 * only the members whose services have changed are checked.
 */
const stepsPerSweep = 64;

/** The member tag that announces a registry. The tag's value ends with `:` and the registry's epoch in base 36. */
const capabilityTag = 'rg';

/** Changes to a node's own services. Each entry adds or replaces a service, or deletes it if `body` is `null`. */
export type PutServices = readonly { readonly id: string; readonly body: Uint8Array | null }[];

/** The node that a checker examines. */
export interface CheckedNode {
  readonly name: string;
  readonly catalogue: CatalogueView | undefined;
  readonly members: ReadonlyMap<string, Member>;
}

interface Put {
  readonly command: number;
  readonly changes: PutServices;
}

export class CatalogueChecker {
  readonly #node: CheckedNode;
  readonly #history: CatalogueHistory;
  readonly #isFull: boolean;
  /** The version of each member's services at the previous check. */
  readonly #seen = new Map<string, OwnerHead>();
  /** For each member that has left, the last version of its services. Kept until the node forgets the member. */
  readonly #gone = new Map<string, OwnerHead>();
  /** The services that this node offered at the last check. */
  #own: ReadonlyMap<string, Uint8Array>;
  #ownHead: OwnerHead | undefined;
  #puts: Put[] = [];
  /** The cached results of `#epochOf`, keyed by the value of the `rg` tag. */
  readonly #epochs = new Map<string, number>();
  #steps = 0;
  #problem: string | undefined;

  /**
   * If `isFull` is true, the services of all members are checked. Otherwise only this node's own services are checked.
   * `known` holds the services that this node knew before its engine restarted.
   */
  constructor(
    node: CheckedNode,
    setup: {
      readonly history: CatalogueHistory;
      readonly isFull: boolean;
      readonly known: ReadonlyMap<string, { readonly head: OwnerHead; readonly state: OwnerState }>;
    },
  ) {
    this.#node = node;
    this.#history = setup.history;
    this.#isFull = setup.isFull;
    for (const [owner, { head }] of setup.known) this.#seen.set(owner, head);
    const own = setup.known.get(node.name)?.state ?? nothing;
    this.#own = new Map([...own].map(([id, { body }]) => [id, body ?? new Uint8Array()]));
  }

  get problem(): string | undefined {
    return this.#problem;
  }

  /** Records that the user has requested changes to the node's own services. */
  asked(command: number, changes: PutServices): void {
    this.#puts.push({ command, changes });
  }

  /** Forgets the service changes of a command that the engine has refused. */
  refused(command: number): void {
    this.#puts = this.#puts.filter((put) => put.command !== command);
  }

  /** Checks the catalogue after an engine step. `changed` names the members whose services changed in that step. */
  stepped(changed: Iterable<string>): void {
    const { catalogue } = this.#node;
    if (catalogue === undefined) return;
    this.#steps += 1;
    this.#checkOwn(catalogue);
    if (!this.#isFull) return;
    for (const owner of changed) this.#check(catalogue, owner);
    const isDue = this.#seen.size <= ownersSwept || this.#steps % stepsPerSweep === 0;
    if (isDue) this.#sweep(catalogue);
  }

  /** Runs all invariant checks now, including those that normally run only at intervals. */
  complete(): void {
    const { catalogue } = this.#node;
    if (catalogue === undefined) return;
    this.#checkOwn(catalogue);
    if (!this.#isFull) return;
    this.#sweep(catalogue);
    for (const { owner } of catalogue.heads()) this.#checkState(catalogue, owner);
  }

  /**
   * Checks all members in the catalogue. The engine must have reported every change to a member's services.
   * The catalogue must not hold services that should have been dropped.
   */
  #sweep(catalogue: CatalogueView): void {
    let count = 0;
    for (const head of catalogue.heads()) {
      const { owner } = head;
      count += 1;
      const seen = this.#seen.get(owner);
      if (isNothing(seen) && isNothing(head)) {
        this.#seen.set(owner, head);
      } else if (seen?.epoch !== head.epoch || seen.version !== head.version) {
        this.#fail(`${describeHead(head)} came after ${describeHead(seen)}, but was not reported`);
      }
      this.#checkMembership(head);
    }
    for (const owner of this.#gone.keys()) {
      // When the node forgets a member, forget the last version of that member's services too.
      if ((this.#node.members.get(owner)?.memberState ?? 'none') === 'none')
        this.#gone.delete(owner);
    }
    if (count === this.#seen.size) return;
    for (const [owner, seen] of this.#seen) {
      if (catalogue.head(owner) !== undefined) continue;
      this.#seen.delete(owner);
      if (!isNothing(seen)) this.#fail(`${describeHead(seen)} was dropped, but was not reported`);
    }
  }

  /** Checks the node's copy of one member's services, after the engine has reported a change to them. */
  #check(catalogue: CatalogueView, owner: string): void {
    const seen = this.#seen.get(owner);
    const head = catalogue.head(owner);
    if (head === undefined) {
      this.#seen.delete(owner);
      if (seen !== undefined && seen.version > 0) this.#gone.set(owner, seen);
      if (this.#mayBeRetained(owner))
        this.#fail(`dropped ${describeHead(seen)}, which is a member`);
      return;
    }
    this.#seen.set(owner, head);
    if (seen !== undefined && isBefore(head, seen)) {
      this.#fail(`went back from ${describeHead(seen)} to ${describeHead(head)}`);
    }
    // The version of a member's services must not decrease, even if the member leaves and rejoins.
    // Version 0 is an exception, because a member that rejoins has version 0 until its services arrive.
    const gone = this.#gone.get(owner);
    if (gone !== undefined && head.version > 0) {
      this.#gone.delete(owner);
      if (isBefore(head, gone)) {
        this.#fail(`shows ${describeHead(head)}, though it knew ${describeHead(gone)} once`);
      }
    }
    this.#checkMembership(head);
    this.#checkState(catalogue, owner);
  }

  #checkState(catalogue: CatalogueView, owner: string): void {
    const head = catalogue.head(owner);
    if (head === undefined) return;
    const state = stateOf(catalogue, owner);
    const truth = this.#history.at(head);
    if (truth === undefined) {
      this.#fail(`shows ${describeHead(head)} ${describeState(state)}, where its owner never was`);
    } else if (!sameState(state, truth)) {
      this.#fail(
        `shows ${describeHead(head)} as ${describeState(state)}, its owner had ${describeState(truth)}`,
      );
    }
  }

  #checkMembership({ owner, epoch }: OwnerHead): void {
    const member = this.#node.members.get(owner);
    const tagged = this.#epochOf(member);
    const isSelf = owner === this.#node.name;
    if (!isSelf && (!isRetained(member) || tagged === undefined)) {
      const status = member === undefined ? 'unknown' : `${member.memberState}/${member.status}`;
      this.#fail(`keeps services of ${owner}, which is ${status} and tagged ${tagged}`);
    }
    if (tagged === undefined) return;
    if (epoch < tagged || (isSelf && epoch !== tagged)) {
      this.#fail(`knows ${owner} at epoch ${epoch}, but its tag says ${tagged}`);
    }
  }

  /** Whether a member's services may stay in the catalogue: the member is known, has a registry and has not left. */
  #mayBeRetained(owner: string): boolean {
    const member = this.#node.members.get(owner);
    return isRetained(member) && this.#epochOf(member) !== undefined;
  }

  /** The epoch of a member's registry, read from the member's `rg` tag. */
  #epochOf(member: Member | undefined): number | undefined {
    const tag = member?.tags.get(capabilityTag);
    if (tag === undefined) return undefined;
    const known = this.#epochs.get(tag);
    if (known !== undefined) return known;
    const [, epoch] = tag.split(':');
    if (epoch !== undefined) this.#epochs.set(tag, Number.parseInt(epoch, 36));
    return this.#epochs.get(tag);
  }

  /**
   * Checks that the node's own services match the changes that the user has requested. The engine must apply the
   * requests in order. The newest requests might still be pending.
   */
  #checkOwn(catalogue: CatalogueView): void {
    const head = catalogue.self;
    const before = this.#ownHead;
    if (before?.epoch === head.epoch && before.version === head.version) return;
    this.#ownHead = head;
    const state = stateOf(catalogue, head.owner);
    const problem = this.#history.record(head, state);
    if (problem !== undefined) this.#fail(problem);
    // Find out how many pending requests the engine has applied: replay them until the result matches `state`.
    const wanted = new Map(this.#own);
    for (const [index, put] of [undefined, ...this.#puts].entries()) {
      if (put !== undefined) apply(wanted, put.changes);
      if (!sameBodies(state, wanted)) continue;
      this.#own = wanted;
      this.#puts = this.#puts.slice(index);
      return;
    }
    this.#fail(`offers ${describeState(state)} at ${describeHead(head)}, which was not asked for`);
  }

  /** The services that this node will offer after the engine has applied all of the user's pending requests. */
  get wanted(): ReadonlyMap<string, Uint8Array> {
    const wanted = new Map(this.#own);
    for (const { changes } of this.#puts) apply(wanted, changes);
    return wanted;
  }

  #fail(problem: string): void {
    this.#problem ??= `catalogue: ${problem}`;
  }
}

/** Whether `state` has exactly the services in `wanted`. Versions are ignored. */
export function sameBodies(state: OwnerState, wanted: ReadonlyMap<string, Uint8Array>): boolean {
  if (state.size !== wanted.size) return false;
  for (const [id, body] of wanted) {
    if (!sameBody(state.get(id)?.body, body)) return false;
  }
  return true;
}

function apply(services: Map<string, Uint8Array>, changes: PutServices): void {
  for (const { id, body } of changes) {
    if (body === null) services.delete(id);
    else services.set(id, body);
  }
}

function isRetained(member: Member | undefined): boolean {
  return member !== undefined && member.memberState !== 'none' && member.status !== 'left';
}

function isNothing(head: OwnerHead | undefined): boolean {
  return head === undefined || head.version === 0;
}
