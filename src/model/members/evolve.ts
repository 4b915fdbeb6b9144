/**
 * Applies facts to the map of members. The protocol engine and the main thread each keep
 * such a map. Both use this module, so the two maps agree.
 */

import type { Fact, NodeDescription } from './fact.ts';
import { memberStatus } from './member.ts';
import type { LamportTime } from './lamport.ts';
import type { Member, MemberState, NodeState } from './member.ts';

/** All known nodes by name. Records are immutable, so each change stores a new record. */
export type Members = Map<string, Member>;

/** Applies a fact to `members`. For an unknown node, only `node-joined` has an effect. */
export function evolve(members: Members, fact: Fact): void {
  const before = members.get(fact.name);
  if (before === undefined) {
    if (fact.kind === 'node-joined') members.set(fact.name, newMember(fact.name, fact, fact.at));
    return;
  }
  if (!changesRecord(fact)) return;
  const after = draftOf(before);
  change(after, fact);
  after.status = memberStatus(after.nodeState, after.memberState);
  if (after.nodeState === 'unknown' && after.memberState === 'none') members.delete(fact.name);
  else members.set(fact.name, after);
}

/** A mutable member record, used while a new record is being built. */
type Draft = { -readonly [Field in keyof Member]: Member[Field] };

function newMember(name: string, description: NodeDescription, at: number): Member {
  const { address, incarnation, meta, tags, versions } = description;
  return draftOf({
    name,
    ip: address.ip,
    port: address.port,
    tags,
    status: 'alive',
    nodeState: 'alive',
    memberState: 'none',
    incarnation,
    statusTime: 0,
    versions,
    nodeStateSince: at,
    goneSince: undefined,
    meta,
  });
}

/**
 * Copies a record field by field, so that all records have the same object shape in V8. The spread syntax would create
 * several shapes, which slows down property access. The engine spends most of its time reading records.
 */
function draftOf(member: Member): Draft {
  return {
    name: member.name,
    ip: member.ip,
    port: member.port,
    tags: member.tags,
    status: member.status,
    nodeState: member.nodeState,
    memberState: member.memberState,
    incarnation: member.incarnation,
    statusTime: member.statusTime,
    versions: member.versions,
    nodeStateSince: member.nodeStateSince,
    goneSince: member.goneSince,
    meta: member.meta,
  };
}

/**
 * Whether a fact alters the member's record. The record stores neither name conflicts nor
 * confirmations of a suspicion. `member-updated` alters nothing, because an earlier fact has already set the new tags.
 */
function changesRecord({ kind }: Fact): boolean {
  return kind !== 'suspicion-confirmed' && kind !== 'name-conflicted' && kind !== 'member-updated';
}

function change(member: Draft, fact: Fact): void {
  switch (fact.kind) {
    case 'node-joined':
    case 'node-refuted':
      applyDescription(member, fact);
      return enterNodeState(member, 'alive', fact.at);
    case 'node-refreshed':
      return applyDescription(member, fact);
    case 'node-suspected':
      member.incarnation = fact.incarnation;
      return enterNodeState(member, 'suspect', fact.at);
    case 'node-failed':
      member.incarnation = fact.incarnation;
      return enterNodeState(member, 'failed', fact.at);
    case 'node-left':
      member.incarnation = fact.incarnation;
      return enterNodeState(member, 'left', fact.at);
    case 'node-forgotten':
      member.incarnation = 0;
      return enterNodeState(member, 'unknown', fact.at);
    case 'member-joined':
      member.goneSince = undefined;
      return enterMemberState(member, fact.memberState, fact.statusTime);
    case 'member-leaving':
      return enterMemberState(member, 'leaving', fact.statusTime);
    case 'member-stayed':
      return enterMemberState(member, 'alive', fact.statusTime);
    case 'member-time-advanced':
      return enterMemberState(member, member.memberState, fact.statusTime);
    case 'member-left':
      // The timeout for removing the member starts at `goneSince`. If `forced` is set, the member had failed earlier,
      // and the timeout is already running. Keep `goneSince` in that case.
      if (!fact.forced) member.goneSince = fact.at;
      return enterMemberState(member, 'left', fact.statusTime);
    case 'member-failed':
      member.goneSince = fact.at;
      return enterMemberState(member, 'failed', member.statusTime);
    case 'member-reaped':
      member.goneSince = undefined;
      return enterMemberState(member, 'none', 0);
    case 'suspicion-confirmed':
    case 'name-conflicted':
    case 'member-updated':
      return undefined;
    default:
      return fact satisfies never;
  }
}

function applyDescription(member: Draft, description: NodeDescription): void {
  const { address, incarnation, meta, tags, versions } = description;
  member.ip = address.ip;
  member.port = address.port;
  member.incarnation = incarnation;
  member.meta = meta;
  member.tags = tags;
  member.versions = versions;
}

function enterNodeState(member: Draft, nodeState: NodeState, at: number): void {
  member.nodeState = nodeState;
  member.nodeStateSince = at;
}

function enterMemberState(member: Draft, memberState: MemberState, time: LamportTime): void {
  member.memberState = memberState;
  member.statusTime = time;
}
