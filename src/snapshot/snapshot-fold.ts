/** Computes the state that the records of a snapshot file describe. */

import type { Address } from '../model/address.ts';
import { portMax } from '../model/default-ports.ts';
import type { LamportTime } from '../model/lamport.ts';
import type { SnapshotRecord } from './snapshot-line.ts';

/** The newest Lamport times seen, or 0 if none. Each is one less than the value of Serf's clock. */
export interface SnapshotClocks {
  readonly memberTime: LamportTime;
  readonly eventTime: LamportTime;
  readonly queryTime: LamportTime;
}

export interface FoldOptions {
  /** Whether to ignore a recorded leave, as if this node had been killed instead. */
  readonly rejoinAfterLeave: boolean;
  /** Maximum number of members to remember; further ones are counted and left out. */
  readonly nodesMax: number;
}

/** Maximum number of failed members that are remembered. The oldest is forgotten first. */
export const failedMax = 64;

/** The state after the records applied so far. */
export class SnapshotFold implements SnapshotClocks {
  readonly nodes = new Map<string, Address>();
  /** The failed members, in the order in which they failed. */
  readonly failed = new Map<string, Address>();
  memberTime: LamportTime = 0;
  eventTime: LamportTime = 0;
  queryTime: LamportTime = 0;
  left = false;
  readonly #rejoinAfterLeave: boolean;
  readonly #nodesMax: number;

  constructor(options: FoldOptions) {
    this.#rejoinAfterLeave = options.rejoinAfterLeave;
    this.#nodesMax = options.nodesMax;
  }

  /** Starts from the state of a file. */
  adopt(
    state: SnapshotClocks &
      Pick<SnapshotFold, 'left'> &
      Readonly<Record<'nodes' | 'failed', ReadonlyMap<string, Address>>>,
  ): void {
    for (const [name, address] of state.nodes) this.nodes.set(name, address);
    for (const [name, address] of state.failed) this.failed.set(name, address);
    this.memberTime = state.memberTime;
    this.eventTime = state.eventTime;
    this.queryTime = state.queryTime;
    this.left = state.left;
  }

  /** Applies a record. Returns `false` if there are too many members to add another one. */
  apply(record: SnapshotRecord): boolean {
    switch (record.kind) {
      case 'alive':
        this.left = false;
        if (this.nodes.size >= this.#nodesMax && !this.nodes.has(record.name)) return false;
        this.nodes.set(record.name, record.address);
        this.failed.delete(record.name);
        return true;
      case 'not-alive':
        this.nodes.delete(record.name);
        this.failed.delete(record.name);
        return true;
      case 'failed': {
        this.failed.set(record.name, record.address);
        const [oldest] = this.failed.keys();
        if (oldest !== undefined && this.failed.size > failedMax) this.failed.delete(oldest);
        return true;
      }
      case 'clock':
        this.memberTime = record.time;
        return true;
      case 'event-clock':
        this.eventTime = record.time;
        return true;
      case 'query-clock':
        this.queryTime = record.time;
        return true;
      case 'leave':
        this.#leave();
        return true;
      default:
        return record satisfies never;
    }
  }

  /** Whether a record is safe to apply although the end of its line may be missing. */
  isSafeIfCut(record: SnapshotRecord): boolean {
    switch (record.kind) {
      case 'alive':
      case 'failed':
        // Port 794 may be the start of 7946, but 7946 is not the start of any port.
        return record.address.port * 10 > portMax;
      case 'not-alive': {
        // `web-1` may be the start of `web-10`.
        const known = [...this.nodes.keys(), ...this.failed.keys()];
        const meant = known.filter((name) => name.startsWith(record.name));
        return meant.length === 1 && meant[0] === record.name;
      }
      // A truncated number is too low. That does harm only if it sets the clock back.
      case 'clock':
        return record.time >= this.memberTime;
      case 'event-clock':
        return record.time >= this.eventTime;
      case 'query-clock':
        return record.time >= this.queryTime;
      case 'leave':
        return true;
      default:
        return record satisfies never;
    }
  }

  #leave(): void {
    this.left = true;
    if (this.#rejoinAfterLeave) return;
    this.nodes.clear();
    this.failed.clear();
    this.memberTime = 0;
    this.eventTime = 0;
    this.queryTime = 0;
  }
}
