/**
 * Checks the invariants of one node after each step. The checker builds its own member list from the facts that the
 * node emits. That list must equal the engine's list. The checker also compares each member's state before and after a
 * change.
 */

import type { EngineOptions } from '../../core/options.ts';
import { evolve } from '../../model/members/evolve.ts';
import type { Members } from '../../model/members/evolve.ts';
import type { Fact } from '../../model/members/fact.ts';
import type { Member } from '../../model/members/member.ts';
import type { OpenedPacket } from '../../wire/packet.ts';
import type { SimulatedEngine } from '../nodes/world.ts';

/** Number of engine steps between two checks of the whole member list. In between, only changed members are checked. */
const stepsPerFullCheck = 512;
/** Number of engine steps between two invariant checks of the broadcast queues. */
const stepsPerQueueCheck = 64;
/** The size of a packet's checksum. As in memberlist, the packet size limit excludes the checksum. */
const checksumBytes = 5;

export class NodeChecker {
  readonly #options: EngineOptions;
  readonly #engine: SimulatedEngine;
  readonly #folded: Members | undefined;
  readonly #touched: string[] = [];
  #steps = 0;
  #problem: string | undefined;

  /** With `isFull`, the checker also builds its own member list, and compares it with the engine's list. */
  constructor(options: EngineOptions, engine: SimulatedEngine, isFull: boolean) {
    this.#options = options;
    this.#engine = engine;
    this.#folded = isFull ? new Map(engine.members) : undefined;
  }

  get problem(): string | undefined {
    return this.#problem;
  }

  /** Called for each fact that the engine emits. */
  fact(fact: Fact): void {
    if (this.#folded === undefined) return;
    const before = this.#folded.get(fact.name);
    evolve(this.#folded, fact);
    const after = this.#folded.get(fact.name);
    this.#touched.push(fact.name);
    if (before !== undefined && after !== undefined) this.#compare(fact, before, after);
  }

  /** Called after each step of the engine. */
  stepped(): void {
    this.#steps += 1;
    if (this.#folded !== undefined) {
      for (const name of this.#touched) this.#checkRecord(name, this.#folded);
      this.#touched.length = 0;
      if (this.#steps % stepsPerFullCheck === 0) this.#checkView(this.#folded);
    }
    if (this.#steps % stepsPerQueueCheck === 0) this.#checkQueues();
  }

  /** Runs all invariant checks now, including the slow ones. */
  complete(): void {
    if (this.#folded !== undefined) this.#checkView(this.#folded);
    this.#checkQueues();
  }

  /** Checks a packet that this node sends. `bytes` is its encoding. */
  sent(packet: OpenedPacket, bytes: Uint8Array): void {
    if (packet.drops.length > 0) this.#fail(`sent a packet that drops ${packet.drops.join(', ')}`);
    if (packet.messages.length === 0) this.#fail('sent a packet without a message');
    const bytesMax = this.#options.packetBytesMax + checksumBytes;
    // A packet with only one message may exceed `bytesMax`, because a message cannot be split.
    if (packet.messages.length > 1 && bytes.length > bytesMax) {
      this.#fail(`sent ${bytes.length} B with ${packet.messages.length} messages`);
    }
  }

  #compare(fact: Fact, before: Member, after: Member): void {
    const reported = `${fact.kind} of ${fact.name}`;
    if (after.statusTime < before.statusTime && fact.kind !== 'member-reaped') {
      this.#fail(`${reported}: Lamport time fell from ${before.statusTime} to ${after.statusTime}`);
    }
    if (fact.kind === 'node-forgotten' || before.nodeState === 'unknown') return;
    const hasMoved = before.ip !== after.ip || before.port !== after.port;
    const mayMove = before.nodeState === 'left' || before.nodeState === 'failed';
    if (after.incarnation < before.incarnation && !(hasMoved && mayMove)) {
      this.#fail(
        `${reported}: incarnation fell from ${before.incarnation} to ${after.incarnation}`,
      );
    }
    if (
      before.nodeState === 'left' &&
      after.nodeState === 'alive' &&
      after.incarnation === before.incarnation &&
      !hasMoved
    ) {
      this.#fail(`${reported}: came back from left at the same incarnation ${after.incarnation}`);
    }
  }

  #checkRecord(name: string, folded: Members): void {
    const seen = this.#engine.members.get(name);
    const reported = folded.get(name);
    if (!sameMember(seen, reported)) {
      this.#fail(`${name} is ${describe(seen)}, but its facts make it ${describe(reported)}`);
    }
  }

  #checkView(folded: Members): void {
    for (const name of this.#engine.members.keys()) this.#checkRecord(name, folded);
    for (const name of folded.keys()) this.#checkRecord(name, folded);
  }

  #checkQueues(): void {
    const { broadcastQueueMax, membersMax } = this.#options;
    const sizes = this.#engine.queueSizes ?? this.#engine.stats();
    for (const queue of ['nodeQueue', 'intentQueue', 'eventQueue', 'queryQueue'] as const) {
      if (sizes[queue] > broadcastQueueMax) this.#fail(`${queue} has ${sizes[queue]} broadcasts`);
    }
    if (this.#engine.members.size > membersMax) {
      this.#fail(`knows ${this.#engine.members.size} members`);
    }
  }

  #fail(problem: string): void {
    this.#problem ??= problem;
  }
}

export function sameMember(a: Member | undefined, b: Member | undefined): boolean {
  if (a === b) return true;
  if (a === undefined || b === undefined) return false;
  return (
    a.name === b.name &&
    a.status === b.status &&
    a.nodeState === b.nodeState &&
    a.memberState === b.memberState &&
    a.incarnation === b.incarnation &&
    a.statusTime === b.statusTime &&
    a.ip === b.ip &&
    a.port === b.port &&
    a.nodeStateSince === b.nodeStateSince &&
    a.goneSince === b.goneSince &&
    sameTags(a.tags, b.tags)
  );
}

/** Whether two sets of tags are equal, in any order. */
export function sameTags(a: Member['tags'], b: Member['tags']): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [key, value] of a) if (b.get(key) !== value) return false;
  return true;
}

function describe(member: Member | undefined): string {
  if (member === undefined) return 'not known';
  const { nodeState, memberState, incarnation, statusTime, ip, port } = member;
  return `${nodeState}/${memberState} #${incarnation} @${statusTime} at ${ip}:${port}`;
}
