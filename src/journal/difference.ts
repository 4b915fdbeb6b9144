/**
 * Reconstructs membership changes that the main thread has missed. A checkpoint is the engine's full member list. This
 * module compares the known members with a checkpoint, and records the differences as ordinary `Fact`s.
 */

import { sameAddress } from '../model/addresses/address.ts';
import { evolve } from '../model/members/evolve.ts';
import type { Members } from '../model/members/evolve.ts';
import type { Cause, Fact, NodeDescription } from '../model/members/fact.ts';
import { sameTags } from '../model/members/member.ts';
import type { Member, MemberState, NodeState } from '../model/members/member.ts';
import { isLive, lifecycleStateOf } from '../model/members/status-change.ts';
import { sameDescription } from './same-member.ts';

/**
 * Returns the shortest sequence of facts that turns `known` into `members`. All these facts have the
 * cause `checkpoint`.
 *
 * Changes that left no trace in the records, such as a refuted suspicion, are not reconstructed. If a new member has
 * already left or failed, the result includes both the join and the departure. As in the engine, a member departs before
 * it changes its address or is removed. Times come from the member records where possible, and otherwise from `at`. The
 * names of suspecting nodes are unknown, so those fields are empty.
 */
export function factsBetween(
  known: ReadonlyMap<string, Member>,
  members: Iterable<Member>,
  at: number,
): readonly Fact[] {
  const facts: Fact[] = [];
  const seen = new Set<string>();
  for (const now of members) {
    seen.add(now.name);
    const before = known.get(now.name);
    if (before !== now) addChange(new NodeFacts(now.name, before, facts), before, now, at);
  }
  for (const before of known.values()) {
    if (!seen.has(before.name)) addRemoval(new NodeFacts(before.name, before, facts), before, at);
  }
  return facts;
}

const cause: Cause = { kind: 'checkpoint' };

/** A `Fact` without the fields `name` and `cause`. The conditional type applies `Omit` to each member of the union. */
type FactParts<F extends Fact> = F extends Fact ? Omit<F, 'name' | 'cause'> : never;

/** Collects the inferred changes of one node, and applies each change to a copy of the node's record. */
class NodeFacts {
  readonly #name: string;
  readonly #facts: Fact[];
  readonly #members: Members = new Map();

  constructor(name: string, before: Member | undefined, facts: Fact[]) {
    this.#name = name;
    this.#facts = facts;
    if (before !== undefined) this.#members.set(name, before);
  }

  get member(): Member | undefined {
    return this.#members.get(this.#name);
  }

  get nodeState(): NodeState {
    return this.member?.nodeState ?? 'unknown';
  }

  get memberState(): MemberState {
    return this.member?.memberState ?? 'none';
  }

  add(parts: FactParts<Fact>): void {
    const fact: Fact = { ...parts, name: this.#name, cause };
    evolve(this.#members, fact);
    this.#facts.push(fact);
  }
}

function addChange(facts: NodeFacts, before: Member | undefined, now: Member, at: number): void {
  const hasMoved =
    before !== undefined &&
    isLive(lifecycleStateOf(before)) &&
    isListed(now) &&
    !sameAddress(before, now);
  if (hasMoved) addEndOfOldProcess(facts, before, now.nodeStateSince);
  const hasJoined = hasMoved || hasMemberJoined(before, now);
  if (hasJoined || hasNodeJoined(before, now)) {
    facts.add({ kind: 'node-joined', at: now.nodeStateSince, ...descriptionOf(now) });
  } else {
    addDescription(facts, now, at);
  }
  if (hasJoined) {
    const memberState = now.memberState === 'leaving' ? 'leaving' : 'alive';
    const { nodeStateSince, statusTime } = now;
    facts.add({ kind: 'member-joined', at: nodeStateSince, memberState, statusTime });
  } else if (before !== undefined && isListed(before) && isListed(now)) {
    if (!sameTags(before.tags, now.tags)) {
      facts.add({ kind: 'member-updated', at, previousTags: before.tags });
    }
  }
  addNodeState(facts, now);
  addMemberState(facts, now, at);
  if (facts.nodeState !== 'unknown' && now.nodeState === 'unknown') {
    facts.add({ kind: 'node-forgotten', at: now.nodeStateSince });
  }
}

/**
 * Whether the member joined or rejoined between the records `before` and `now`. The member might be gone (failed or
 * left) in both records. In that case, a different `goneSince` shows that the member rejoined in between.
 */
function hasMemberJoined(before: Member | undefined, now: Member): boolean {
  if (!isListed(now)) return false;
  if (before === undefined || !isListed(before)) return true;
  if (!isGone(before)) return false;
  // A change from `failed` to `left` does not prove a rejoin, because a forced leave causes the same change. A forced
  // leave keeps `goneSince`, so compare that field.
  return !isGone(now) || before.goneSince !== now.goneSince;
}

/** Whether the node joined or rejoined in SWIM between the records `before` and `now`. */
function hasNodeJoined(before: Member | undefined, now: Member): boolean {
  if (before === undefined) return true;
  if (isUp(before.nodeState)) {
    // If the node is `alive` in both records but `nodeStateSince` differs, assume that the node has restarted.
    const isSame = before.nodeStateSince === now.nodeStateSince;
    return before.nodeState === 'alive' && now.nodeState === 'alive' && !isSame;
  }
  if (isUp(now.nodeState)) return true;
  // SWIM has forgotten the node. Only the Serf state can reveal a rejoin (see `hasMemberJoined`).
  if (now.nodeState === 'unknown') return false;
  const isSame = before.nodeState === now.nodeState && before.nodeStateSince === now.nodeStateSince;
  return !isSame || !sameDescription(before, now);
}

/**
 * Adds a fact if the node has sent a newer alive message. The fact is `node-refuted` if the message ended a suspicion,
 * and `node-refreshed` otherwise.
 */
function addDescription(facts: NodeFacts, now: Member, at: number): void {
  const before = facts.member;
  if (before === undefined || !isUp(before.nodeState)) return;
  const isSame = before.nodeStateSince === now.nodeStateSince;
  if (before.nodeState === 'suspect' && isUp(now.nodeState) && !isSame) {
    facts.add({ kind: 'node-refuted', at: now.nodeStateSince, ...descriptionOf(now) });
    return;
  }
  // If the new state is `suspect`, `failed` or `left`, `addNodeState` records the new incarnation.
  // Keep the old incarnation here, so that the change is not recorded twice.
  const isNext = before.nodeState !== now.nodeState && now.nodeState !== 'alive';
  const described = isNext ? { ...now, incarnation: before.incarnation } : now;
  if (!sameDescription(before, described)) {
    facts.add({ kind: 'node-refreshed', at, ...descriptionOf(described) });
  }
}

function addNodeState(facts: NodeFacts, now: Member): void {
  if (facts.nodeState === now.nodeState) return;
  const { incarnation, nodeStateSince: at } = now;
  switch (now.nodeState) {
    case 'alive':
      return;
    case 'suspect':
      return facts.add({ kind: 'node-suspected', at, incarnation, from: '' });
    case 'failed':
      return facts.add({ kind: 'node-failed', at, incarnation, from: '' });
    case 'left':
      return facts.add({ kind: 'node-left', at, incarnation });
    case 'unknown':
      return addDeparture(facts, now);
    default:
      return now.nodeState satisfies never;
  }
}

/** Adds `node-left` or `node-failed` if the node's SWIM state went from `alive` or `suspect` to `unknown`. */
function addDeparture(facts: NodeFacts, now: Member): void {
  if (!isUp(facts.nodeState)) return;
  const at = now.goneSince ?? now.nodeStateSince;
  const incarnation = facts.member?.incarnation ?? 0;
  if (now.memberState === 'left') facts.add({ kind: 'node-left', at, incarnation });
  else facts.add({ kind: 'node-failed', at, incarnation, from: '' });
}

function addMemberState(facts: NodeFacts, now: Member, at: number): void {
  const from = facts.memberState;
  const { statusTime } = now;
  const goneAt = now.goneSince ?? at;
  if (from !== now.memberState) {
    switch (now.memberState) {
      case 'alive':
        facts.add({ kind: 'member-stayed', at, statusTime });
        break;
      case 'leaving':
        facts.add({ kind: 'member-leaving', at, statusTime });
        break;
      case 'left':
        facts.add({
          kind: 'member-left',
          at: goneAt,
          statusTime,
          forced: from === 'failed',
        });
        break;
      case 'failed':
        facts.add({ kind: 'member-failed', at: goneAt });
        break;
      case 'none':
        addReaped(facts, at);
        break;
      default:
        now.memberState satisfies never;
    }
  }
  if (facts.member !== undefined && facts.member.statusTime !== statusTime) {
    facts.add({ kind: 'member-time-advanced', at, statusTime });
  }
}

/** Adds the end of the process at a member's old address. */
function addEndOfOldProcess(facts: NodeFacts, before: Member, at: number): void {
  const { incarnation, statusTime } = before;
  if (before.memberState === 'leaving') {
    facts.add({ kind: 'node-left', at, incarnation });
    facts.add({ kind: 'member-left', at, statusTime, forced: false });
  } else {
    facts.add({ kind: 'node-failed', at, incarnation, from: '' });
    facts.add({ kind: 'member-failed', at });
  }
}

function addRemoval(facts: NodeFacts, { nodeState, incarnation }: Member, at: number): void {
  if (isUp(nodeState)) facts.add({ kind: 'node-left', at, incarnation });
  addReaped(facts, at);
  if (nodeState !== 'unknown') facts.add({ kind: 'node-forgotten', at });
}

function addReaped(facts: NodeFacts, at: number): void {
  switch (facts.memberState) {
    case 'none':
      return;
    case 'alive':
    case 'leaving':
      // A prune is a forced leave, so the member has left first.
      facts.add({
        kind: 'member-left',
        at,
        statusTime: facts.member?.statusTime ?? 0,
        forced: false,
      });
      return facts.add({ kind: 'member-reaped', at, reason: 'prune' });
    case 'left':
      return facts.add({ kind: 'member-reaped', at, reason: 'tombstone-timeout' });
    case 'failed':
      return facts.add({ kind: 'member-reaped', at, reason: 'failed-timeout' });
    default:
      return facts.memberState satisfies never;
  }
}

function isUp(state: NodeState): boolean {
  return state === 'alive' || state === 'suspect';
}

function isGone(member: Member): boolean {
  return member.memberState === 'left' || member.memberState === 'failed';
}

function isListed(member: Member): boolean {
  return member.memberState !== 'none';
}

function descriptionOf(member: Member): NodeDescription {
  const { ip, port, incarnation, meta, tags, versions } = member;
  return { address: { ip, port }, incarnation, meta, tags, versions };
}
