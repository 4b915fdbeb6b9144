/**
 * Decides what is written to a snapshot file. Turns facts and Lamport times into the
 * lines that must be appended. Can also produce the contents of a compacted file at any time. Does no I/O.
 */

import type { Address } from '../model/addresses/address.ts';
import { formatAddress, sameAddress } from '../model/addresses/address.ts';
import type { Fact } from '../model/members/fact.ts';
import type { Member } from '../model/members/member.ts';
import { SnapshotFold } from './snapshot-fold.ts';
import type { FoldOptions, MessageClocks, SnapshotClocks } from './snapshot-fold.ts';
import { formatLine } from './snapshot-line.ts';
import type { ClockKind, SnapshotRecord } from './snapshot-line.ts';
import type { SnapshotState } from './snapshot-replay.ts';

/**
 * Maximum length of the text that waits to be appended, in UTF-16 units. If more text is waiting, the whole file is
 * rewritten (compacted) instead.
 */
export const pendingUnitsMax = 1024 * 1024;

const linesPerChunk = 512;

/** A compaction in progress: the text of the new file, and a way to undo the compaction. */
export interface Compaction {
  /** The text of the file, in parts. */
  readonly text: Iterable<string>;
  /** Call this if the compaction failed. The lines that were pending are then appended to the old file instead. */
  undo(): void;
}

export class SnapshotWriter {
  /** The state that the file will have after all pending lines are written. */
  readonly #file: SnapshotFold;
  readonly #options: FoldOptions;
  /** The address of each known node. Needed because a `member-joined` change does not include the address. */
  readonly #addresses = new Map<string, Address>();
  #pending = '';
  #isIncomplete = false;
  /** The last recorded Lamport times. Unlike the times in `#file`, these times are kept after a graceful leave. */
  #seen: SnapshotClocks;
  #hasLeft = false;
  #refused = 0;

  constructor(state: SnapshotState, options: FoldOptions) {
    this.#options = options;
    this.#file = new SnapshotFold(options);
    this.#file.adopt(state);
    this.#seen = state;
  }

  get hasPending(): boolean {
    return this.#pending !== '';
  }

  /** Whether pending lines were dropped because there were too many. If so, only a compaction can repair the file. */
  get isIncomplete(): boolean {
    return this.#isIncomplete;
  }

  /** The number of members that were not recorded, because their names are unsafe or the member limit was reached. */
  get refused(): number {
    return this.#refused;
  }

  /** The live members that the file lists. */
  get nodes(): ReadonlyMap<string, Address> {
    return this.#file.nodes;
  }

  fact(fact: Fact): void {
    switch (fact.kind) {
      case 'node-joined': // A `member-joined` fact follows.
        this.#addresses.set(fact.name, fact.address);
        return;
      case 'node-refreshed':
      case 'node-refuted':
        this.#addresses.set(fact.name, fact.address);
        this.#moved(fact.name, fact.address);
        return;
      case 'node-forgotten':
        this.#addresses.delete(fact.name);
        return;
      case 'member-joined':
        this.#alive(fact.name);
        return;
      case 'member-left':
        this.#record({ kind: 'not-alive', name: fact.name });
        return;
      case 'member-failed':
        this.#failed(fact.name);
        return;
      case 'member-reaped':
        // Unlike Serf, Folkmoot records that a member was reaped. Without this record, a member that is reaped in the
        // state `leaving` would stay in the file for ever.
        if (this.#file.nodes.has(fact.name) || this.#file.failed.has(fact.name)) {
          this.#record({ kind: 'not-alive', name: fact.name });
        }
        return;
      case 'node-suspected':
      case 'suspicion-confirmed':
      case 'node-failed':
      case 'node-left':
      case 'name-conflicted':
      case 'member-updated':
      case 'member-leaving':
      case 'member-stayed':
      case 'member-time-advanced':
        return;
      default:
        fact satisfies never;
    }
  }

  /** Records each Lamport clock that has advanced. Once this node has left, skips the event and query clocks. */
  seen(clocks: SnapshotClocks): void {
    const { memberTime, eventTime, queryTime } = this.#seen;
    this.#seen = {
      memberTime: this.#time('clock', memberTime, clocks.memberTime),
      eventTime: this.#hasLeft ? eventTime : this.#time('event-clock', eventTime, clocks.eventTime),
      queryTime: this.#hasLeft ? queryTime : this.#time('query-clock', queryTime, clocks.queryTime),
    };
  }

  /** Records each difference between `members` and the file. Called after an engine restart. */
  resume(members: Iterable<Member>): void {
    for (const { name, memberState, ip, port } of members) {
      this.#addresses.set(name, { ip, port });
      const recorded = this.#file.nodes.get(name);
      if (memberState === 'alive' || memberState === 'leaving') {
        if (recorded === undefined) this.#alive(name);
        else this.#moved(name, { ip, port });
      } else if (recorded !== undefined) {
        if (memberState === 'failed') this.#failed(name);
        else this.#record({ kind: 'not-alive', name });
      }
    }
  }

  /** Records that this node is leaving. From then on, the event and query clocks are not recorded. */
  leave(): void {
    if (this.#hasLeft) return;
    this.#record({ kind: 'leave' });
    this.#hasLeft = true;
  }

  /** Records each time of `to` that is earlier than in `state`, the state of the file. The last line of a clock counts. */
  rewind(state: SnapshotState, to: MessageClocks): void {
    const setBack = (kind: ClockKind, time: number): void =>
      this.#record({ kind, time: Math.max(0, time) });
    if (to.eventTime < state.eventTime) setBack('event-clock', to.eventTime);
    if (to.queryTime < state.queryTime) setBack('query-clock', to.queryTime);
    if (to.eventTime >= state.eventTimeAtLeave) return;
    // This time counts only before a `leave` line, and that line resets the member clock.
    setBack('event-clock', to.eventTime);
    this.#record({ kind: 'leave' });
    this.#record({ kind: 'clock', time: state.memberTime });
  }

  /** Returns all pending text, and clears it. */
  take(): string {
    const text = this.#pending;
    this.#pending = '';
    return text;
  }

  /** Puts `text` back at the front of the pending lines. Call this if writing the text to the file failed. */
  putBack(text: string): void {
    const later = this.take();
    this.#append(text);
    this.#append(later);
  }

  /** Starts a compaction. The new file holds only the current state, including the pending changes. */
  compact(): Compaction {
    const covered = this.take();
    const wasIncomplete = this.#isIncomplete;
    this.#isIncomplete = false;
    return {
      text: chunks(this.#wholeFile()),
      undo: () => {
        this.putBack(covered);
        if (!wasIncomplete) return;
        this.#isIncomplete = true;
        this.#pending = '';
      },
    };
  }

  #alive(name: string): void {
    const address = this.#addresses.get(name);
    if (address !== undefined) this.#record({ kind: 'alive', name, address });
  }

  /**
   * Records a member's failure, but keeps the member's address in the file. When this node restarts, the failed members
   * may be the only peers through which it can rejoin.
   */
  #failed(name: string): void {
    const address = this.#file.nodes.get(name);
    this.#record({ kind: 'not-alive', name });
    if (address !== undefined) this.#record({ kind: 'failed', name, address });
  }

  /** Records a member's new address. Serf skips this step, so a restarted Serf agent contacts the old address. */
  #moved(name: string, address: Address): void {
    const recorded = this.#file.nodes.get(name);
    if (recorded === undefined || sameAddress(recorded, address)) return;
    // Compare the formatted addresses, because the file stores an IPv4-mapped address as plain IPv4.
    if (formatAddress(recorded) !== formatAddress(address)) {
      this.#record({ kind: 'alive', name, address });
    }
  }

  #time(kind: ClockKind, before: number, time: number): number {
    if (time <= before) return before;
    this.#record({ kind, time });
    return time;
  }

  #record(record: SnapshotRecord): void {
    if (this.#hasLeft && record.kind !== 'clock') return;
    const line = formatLine(record);
    if (line === undefined || !this.#file.apply(record)) {
      if (record.kind === 'alive') this.#refused += 1;
      return;
    }
    this.#append(line);
  }

  #append(line: string): void {
    // Once lines have been dropped, stop appending. A file with a gap would describe a state that never existed.
    if (this.#isIncomplete) return;
    this.#pending += line;
    if (this.#pending.length <= pendingUnitsMax) return;
    this.#pending = '';
    this.#isIncomplete = true;
  }

  /**
   * Returns the records of a compacted file in Serf's order: members, then clocks. The result is a copy, because the
   * state may change while the file is being written.
   */
  #wholeFile(): readonly SnapshotRecord[] {
    const { nodes, failed, memberTime, eventTime, queryTime, left } = this.#file;
    const leave: readonly SnapshotRecord[] = left ? [{ kind: 'leave' }] : [];
    // Without `rejoinAfterLeave`, a `leave` line cancels all earlier lines.
    // In that case, write the `leave` line first, so that the other lines stay valid.
    const { rejoinAfterLeave } = this.#options;
    return [
      ...(rejoinAfterLeave ? [] : leave),
      ...Array.from(nodes, ([name, address]) => ({ kind: 'alive', name, address }) as const),
      ...Array.from(failed, ([name, address]) => ({ kind: 'failed', name, address }) as const),
      { kind: 'clock', time: memberTime },
      { kind: 'event-clock', time: eventTime },
      { kind: 'query-clock', time: queryTime },
      ...(rejoinAfterLeave ? leave : []),
    ];
  }
}

function* chunks(records: readonly SnapshotRecord[]): Generator<string> {
  for (let start = 0; start < records.length; start += linesPerChunk) {
    const lines = records.slice(start, start + linesPerChunk).map((record) => formatLine(record));
    yield lines.join('');
  }
}
