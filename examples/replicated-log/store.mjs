// The records of a server. The process that takes a record is its origin, and numbers it. So a count for each origin
// says exactly which records a server has.
import { randomUUID } from 'node:crypto';

const recordsPerMessageMax = 3_000;

export class Store {
  /** This process, as an origin. */
  self = randomUUID();
  #byOrigin = new Map([[this.self, []]]);
  #log = [];
  #ids = new Set();

  /** The records in the order of their arrival, from an offset on. A negative one counts from the end. */
  read(offset) {
    return this.#log.slice(offset);
  }

  /** Where the next read begins. It names this process, because any other has the records in another order. */
  get cursor() {
    return `${this.self}:${this.#log.length}`;
  }

  /** Returns `undefined` for a cursor that this process has not given out. */
  offsetOf(cursor) {
    const [origin, offset] = cursor.split(':');
    return origin === this.self && /^\d+$/.test(offset) ? Number(offset) : undefined;
  }

  /** Takes a client's record. Returns the counts that a server needs to have it. */
  write({ id, body }) {
    const index = this.#byOrigin.get(this.self).length;
    this.merge([{ origin: this.self, index, id, body }]);
    return { [this.self]: index + 1 };
  }

  /** Adds each record that is the next of its origin. */
  merge(records) {
    for (const { origin, index, id, body } of records) {
      const known = this.#byOrigin.get(origin) ?? [];
      if (index !== known.length) continue;
      known.push({ origin, index, id, body });
      this.#byOrigin.set(origin, known);
      // A client may have sent the same record to two servers.
      if (!this.#ids.has(id)) this.#log.push({ id, body });
      this.#ids.add(id);
    }
  }

  counts() {
    const entries = Array.from(this.#byOrigin, ([origin, records]) => [origin, records.length]);
    return Object.fromEntries(entries);
  }

  /** This server's counts, and the next records of these origins for a server with `theirCounts`. */
  messageFor(theirCounts, origins = [...this.#byOrigin.keys()]) {
    const missing = origins.flatMap((origin) =>
      this.#byOrigin.get(origin).slice(theirCounts[origin] ?? 0),
    );
    return { counts: this.counts(), records: missing.slice(0, recordsPerMessageMax) };
  }
}
