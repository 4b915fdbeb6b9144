/**
 * An `acquire` can finish seconds after a cut that nobody has noticed yet. The holders behind the cut would never hear of the
 * new copy, and go on without it. So before a copy serves, it pings its sources through its claim, and they answer in theirs.
 */

import { FolkmootError } from '../../model/error.ts';
import type { Clock } from '../clock.ts';
import type { Claim } from './claim.ts';
import type { PartitionView } from './partition-view.ts';
import { markOf } from './peers.ts';
import type { Peer } from './peers.ts';

interface Wait {
  /** An answer to this ping or a later one counts. */
  readonly serial: number;
  readonly members: readonly string[];
  readonly silentMax: number;
  readonly end: () => void;
}

/** After this time, `acquire` runs again, with the holders that are usable by then. */
const timeoutMs = 30_000;
/** So many answers take about 600 bytes of a claim. */
const pongsMax = 64;

export class Pings {
  readonly #view: PartitionView;
  readonly #clock: Clock;
  readonly #wake: () => void;
  readonly #waits = new Set<Wait>();
  #serial = 0;
  /** Tells the pings of this process from those of an earlier one. */
  #id = '';

  constructor(view: PartitionView, clock: Clock, wake: () => void) {
    this.#view = view;
    this.#clock = clock;
    this.#wake = wake;
  }

  /** Resolves when all but `silentMax` of the sources have answered, or when the signal is aborted. */
  async ping(sources: readonly Peer[], silentMax: number, signal: AbortSignal): Promise<void> {
    const members = sources.filter(({ claim }) => claim.pongs).map(({ member }) => member);
    if (members.length <= silentMax || signal.aborted) return;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const cancelTimeout = this.#clock.after(timeoutMs, () => {
      reject(
        new FolkmootError(
          'ERR_TIMEOUT',
          'The holders have not confirmed that they hear of this server.',
        ),
      );
      end();
    });
    const end = (): void => {
      this.#waits.delete(wait);
      cancelTimeout();
      this.#wake();
      resolve();
    };
    const wait = { serial: this.#serial + 1, members, silentMax, end };
    this.#waits.add(wait);
    signal.addEventListener('abort', end);
    this.#wake();
    await promise;
  }

  /** Begins a review. `key` is that of this instance. */
  update(key: string): void {
    const { peers, byMember } = this.#view.holders;
    const own = peers.get(key);
    if (own !== undefined) this.#id = markOf(own.process);
    for (const { serial, members, silentMax, end } of this.#waits) {
      const isSilent = (member: string): boolean =>
        (byMember.get(member)?.claim.pongs?.get(this.#id) ?? 0) < serial;
      if (members.filter(isSilent).length <= silentMax) end();
      this.#serial = Math.max(this.#serial, serial);
    }
  }

  /** `self` is the member that this disk is. */
  claimOf(self: string): Pick<Claim, 'ping' | 'pongs'> {
    const own = shortMarkOf(self);
    const asking = this.#view.holders.peers
      .values()
      .flatMap(({ claim: { ping } }) => (ping?.marks.includes(own) ? [ping] : []));
    // All sources choose the same ones, which then make room for the next.
    const answered = [...asking].sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, pongsMax);
    const pongs = new Map(answered.map(({ id, serial }) => [id, serial]));
    const members = new Set(this.#waits.values().flatMap((wait) => wait.members));
    const marks = [...new Set(members.values().map(shortMarkOf))].sort();
    const ping = { id: this.#id, serial: this.#serial, marks };
    return { ping: marks.length === 0 ? undefined : ping, pongs };
  }
}

/** Keeps a ping short. Another instance with the same one only answers without need. */
function shortMarkOf(member: string): string {
  return markOf(member).slice(-2);
}
