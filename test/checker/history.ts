/**
 * What owners offer and what readers show, and the judge of both invariants. Pure: time is an argument. An instance is
 * known by its port, which no two offers share, and each call gives it a higher revision.
 */

export interface Call {
  readonly port: number;
  readonly revision: number;
  readonly state: 'serving' | 'maintenance' | 'gone';
}

/** A call has failed. `revision`: what its owner says that it serves now; `undefined`: nothing. */
export interface Refusal {
  readonly reason: string;
  readonly revision: number | undefined;
}

export interface Seen {
  readonly port: number;
  /** `undefined`: this reader cannot know it. */
  readonly revision?: number;
  readonly isStale: boolean;
}

export interface View {
  readonly isFrozen: boolean;
  readonly instances: readonly Seen[];
}

export interface HistoryOptions {
  /** How long a reader has to keep a stale instance. */
  readonly graceMs: number;
  /** The name of an instance in reports. */
  nameOf(this: void, port: number): string;
  /** Whether the machine has lately held a process back for so long that a timeout may have run out. */
  wasStarved(this: void): boolean;
}

/** Timers fire a little early, and the marks of two processes arrive with different delays. */
const graceShareMin = 0.9;

/** A reader marks its instances and then freezes, in one tick. */
const tickMsMax = 10;

interface Reader {
  readonly view: View;
  readonly staleSince: Map<number, number>;
  /** When it froze, until the repair that follows. */
  frozenAt: number | undefined;
  /** When its last freeze ended. */
  readonly thawedAt: number;
}

export class History {
  /** Losses that nothing allows. */
  readonly violations: string[] = [];
  /** How many losses were allowed, by reason. */
  readonly allowed = new Map<string, number>();
  readonly #options: HistoryOptions;
  /** The revision that is served at each port. */
  readonly #offered = new Map<number, number>();
  /** Up to which revision the owner has taken each instance back: a reader may hear of that at any later time. */
  readonly #withdrawn = new Map<number, number>();
  readonly #excuses = new Map<number, string>();
  readonly #readers = new Map<string, Reader>();
  #revision = 0;
  #repairedAt = -Infinity;

  constructor(options: HistoryOptions) {
    this.#options = options;
  }

  /** Notes that a call begins. */
  call(port: number, state: Call['state']): Call {
    this.#revision += 1;
    if (state !== 'serving') this.#withdrawn.set(port, this.#revision);
    return { port, state, revision: this.#revision };
  }

  /** Notes how a call has ended. */
  returned({ port, state, revision }: Call, refusal: Refusal | undefined): void {
    const taken = state === 'serving' ? revision : undefined;
    const served = refusal === undefined ? taken : refusal.revision;
    if (served === undefined) {
      this.#offered.delete(port);
      this.#withdrawn.set(port, revision);
    } else this.#offered.set(port, served);
  }

  /** Notes that the owner of these ports has died. */
  died(ports: readonly number[]): void {
    for (const port of ports) this.returned(this.call(port, 'gone'), undefined);
  }

  /** Allows readers to lose these instances until {@link endExcuses}. `reason` is a case that the manual names. */
  excuse(ports: readonly number[], reason: string): void {
    for (const port of ports) this.#excuses.set(port, reason);
  }

  endExcuses(): void {
    this.#excuses.clear();
  }

  /** Takes a reader's next view, and judges what it has lost. */
  shown(name: string, view: View, now: number): void {
    const before = this.#readers.get(name);
    const staleSince = new Map<number, number>();
    for (const { port, isStale } of view.instances) {
      if (isStale) staleSince.set(port, before?.staleSince.get(port) ?? now);
    }
    const frozenAt = before?.view.isFrozen === true ? before.frozenAt : now;
    const hasThawed = before?.view.isFrozen === true && !view.isFrozen;
    const thawedAt = hasThawed ? now : (before?.thawedAt ?? -Infinity);
    this.#readers.set(name, {
      view,
      staleSince,
      thawedAt,
      frozenAt: view.isFrozen ? frozenAt : undefined,
    });
    const ports = new Set(view.instances.map(({ port }) => port));
    for (const { port, revision = 0 } of before?.view.instances ?? []) {
      // A registration may be shown before it returns, and then be refused.
      if (ports.has(port) || !this.#offered.has(port)) continue;
      if (revision <= (this.#withdrawn.get(port) ?? 0)) continue;
      ports.add(port);
      const since = before?.staleSince.get(port);
      const heldMs = since === undefined ? undefined : now - this.#holdStart(since, thawedAt);
      this.#judge(name, port, heldMs);
    }
  }

  /** Notes that a repair begins. Owners can renew nothing before, so the TTL of what an outage made stale begins now. */
  repairing(now: number): void {
    this.#repairedAt = now;
    for (const reader of this.#readers.values()) {
      const { staleSince, frozenAt = Infinity } = reader;
      for (const [port, since] of staleSince) {
        if (since >= frozenAt - tickMsMax) staleSince.set(port, now);
      }
      reader.frozenAt = undefined;
    }
  }

  /** Forgets a reader that has ended. */
  forget(name: string): void {
    this.#readers.delete(name);
  }

  /** How readers differ from what the live owners offer. Default: those whose views are followed. */
  differences(views: Iterable<readonly [string, View]> = this.#views()): readonly string[] {
    return [...views].flatMap(([name, view]) =>
      this.#differencesOf(view).map((text) => `${name} ${text}`),
    );
  }

  #views(): readonly (readonly [string, View])[] {
    return [...this.#readers].map(([name, { view }]) => [name, view]);
  }

  #differencesOf({ isFrozen, instances }: View): readonly string[] {
    if (isFrozen) return ['is frozen'];
    const ports = new Set([...this.#offered.keys(), ...instances.map(({ port }) => port)]);
    return [...ports].flatMap((port) => {
      const name = this.#options.nameOf(port);
      const offered = this.#offered.get(port);
      const [seen, double] = instances.filter((instance) => instance.port === port);
      if (seen === undefined) return `lacks ${name}`;
      if (offered === undefined) return `has ${name}, which nobody offers`;
      if (double !== undefined) return `has ${name} twice`;
      if (seen.isStale) return `has ${name} as stale`;
      const { revision = offered } = seen;
      return revision === offered ? [] : `has revision ${revision} of ${name}, not ${offered}`;
    });
  }

  /**
   * Returns the time at which the reader's grace period began. The period begins when the server is back, and lasts
   * one TTL. An instance that becomes stale after that period gets a full TTL of its own.
   */
  #holdStart(staleSince: number, thawedAt: number): number {
    const backAt = Math.max(this.#repairedAt, thawedAt);
    return staleSince - backAt < this.#options.graceMs ? Math.min(staleSince, backAt) : staleSince;
  }

  /** `heldMs` is `undefined` if the instance was never marked as stale. */
  #judge(reader: string, port: number, heldMs: number | undefined): void {
    const reason = this.#allowance(port, heldMs ?? 0);
    if (reason !== undefined) {
      this.allowed.set(reason, (this.allowed.get(reason) ?? 0) + 1);
      return;
    }
    const mark =
      heldMs === undefined ? 'without a mark' : `after a hold of only ${Math.round(heldMs)} ms`;
    this.violations.push(`${reader} lost ${this.#options.nameOf(port)} ${mark}; its owner lives`);
  }

  #allowance(port: number, heldMs: number): string | undefined {
    const { graceMs, wasStarved } = this.#options;
    if (this.#excuses.has(port)) return this.#excuses.get(port);
    if (heldMs >= graceShareMin * graceMs) return 'it was held as stale for a TTL';
    return wasStarved() ? 'a process was starved of CPU' : undefined;
  }
}
