/** Keeps the latest user events in the JSON format of Consul. */

import { createHash } from 'node:crypto';

import type { LamportTime } from '../../model/members/lamport.ts';

/** Maximum number of events that are kept, as in Consul. */
export const recentEventsMax = 256;

export type ConsulEvent = ReturnType<typeof eventShape>;

/** The fields of a user event that the log needs. */
export interface FiredEvent {
  readonly name: string;
  readonly payload: Uint8Array;
  readonly time: LamportTime;
}

/** An event in the format of `event/list`. Its ID is the same on all nodes. */
export function eventShape({ name, payload, time }: FiredEvent) {
  const body = Buffer.from(payload).toString('base64');
  return {
    ID: eventId(JSON.stringify([name, body, Number(time)]), time),
    Name: name,
    Payload: body === '' ? null : body,
    NodeFilter: '',
    ServiceFilter: '',
    TagFilter: '',
    Version: 1,
    LTime: Number(time),
  };
}

/**
 * Derives the ID of an event. Consul's clients XOR the two halves of the ID to get the event's index. The second half
 * is chosen so that the index grows with the Lamport time. If the index ever went down, `consul watch` would report old
 * events again.
 */
function eventId(content: string, time: LamportTime): string {
  const hash = createHash('sha256').update(content).digest();
  const first = hash.readBigUInt64BE(0);
  // The low 20 bits distinguish events with the same Lamport time. Only 20 bits are used, because JavaScript clients
  // need the whole index to stay below 2^53.
  const index = ((BigInt(time) + 1n) << 20n) | (hash.readBigUInt64BE(8) >> 44n);
  hash.writeBigUInt64BE(BigInt.asUintN(64, first ^ index), 8);
  return hash.toString('hex', 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

export class EventLog {
  readonly #events: ConsulEvent[] = [];

  add(event: FiredEvent): void {
    this.#events.push(eventShape(event));
    if (this.#events.length > recentEventsMax) this.#events.shift();
  }

  /** Lists the events with this name, the newest last. An empty name selects all events. */
  list(name: string): readonly ConsulEvent[] {
    return this.#events.filter((event) => name === '' || event.Name === name);
  }

  /** The blocking-query index of {@link list}: the index of the newest event, or 1 if there is no event. */
  indexOf(name: string): string {
    const last = this.list(name).at(-1);
    if (last === undefined) return '1';
    const id = Buffer.from(last.ID.replaceAll('-', ''), 'hex');
    return String(id.readBigUInt64BE(0) ^ id.readBigUInt64BE(8));
  }
}
