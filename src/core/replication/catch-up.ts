/**
 * Tracks the peers whose services have not arrived yet, and completes the commands that wait for those services. This
 * node first requests the whole catalogue from one peer. The peer also names the members whose services might be
 * missing from its answer. This node then asks those members directly.
 */

import type { OwnerHead } from '../../model/messages/catalogue-message.ts';
import { sample } from '../../utils/random.ts';
import type { CataloguePulls } from './pulls.ts';
import type { CatalogueState } from './state.ts';

/** Maximum number of failed requests for a peer's services. After that, this node stops waiting for those services. */
const failuresMax = 3;

/**
 * How long this node waits for a peer's services. If `streamTimeoutMs` is longer, that timeout applies instead.
 * The services of a working peer arrive within this time, by gossip or by a catalogue comparison.
 */
const settleMsMin = 10_000;

/** A peer whose services are not known yet. */
interface Unknown {
  readonly since: number;
  failures: number;
}

/** Describes how complete a peer's answer is. Used only if this node has requested the whole catalogue. */
export interface Coverage {
  /** The members named in the request. Each entry has the catalogue version that this node sent for that member. */
  readonly asked: readonly OwnerHead[];
  /** The members whose services might be missing from the answer. */
  readonly unsure: readonly string[];
}

export class CatalogueCatchUp {
  readonly #state: CatalogueState;
  readonly #pulls: CataloguePulls;
  readonly #unknown = new Map<string, Unknown>();
  /** For each waiting command, the peers whose services were unknown when the command arrived. */
  readonly #waiting = new Map<number, readonly string[]>();
  #isArmed = false;

  constructor(state: CatalogueState, pulls: CataloguePulls) {
    this.#state = state;
    this.#pulls = pulls;
  }

  /** Starts waiting for a peer's services. Called when the peer is new, or has restarted its catalogue. */
  met(peer: string): void {
    this.#unknown.set(peer, { since: this.#state.ctx.now, failures: 0 });
  }

  /** Stops waiting for a peer's services, because they have arrived or the peer is gone. */
  settled(peer: string): void {
    this.#unknown.delete(peer);
  }

  isKnown(peer: string): boolean {
    const { now, options } = this.#state.ctx;
    const unknown = this.#unknown.get(peer);
    return (
      unknown === undefined || now - unknown.since >= Math.max(options.streamTimeoutMs, settleMsMin)
    );
  }

  /** Waits for the services of the current peers, and then completes the command. Skips peers that do not answer. */
  wait(command: number): void {
    this.#waiting.set(command, [...this.#unknown.keys()]);
    this.proceed();
  }

  answered(peer: string, { asked, unsure }: Coverage): void {
    const lacking = new Set(unsure);
    for (const { owner, epoch } of asked) {
      const isSameEpoch = this.#state.catalogue.head(owner)?.epoch === epoch;
      if (isSameEpoch && !lacking.has(owner)) this.settled(owner);
    }
    this.settled(peer);
  }

  failed(peer: string): void {
    const unknown = this.#unknown.get(peer);
    if (unknown !== undefined) unknown.failures += 1;
  }

  /** Called by the timer. Asks another peer for the whole catalogue if the first peer is too slow. */
  due(): void {
    this.#isArmed = false;
    this.proceed();
  }

  /** Completes each command that has no peer left to wait for. Requests the services that are still missing. */
  proceed(): void {
    if (this.#waiting.size === 0) return;
    const { ctx, catalogue } = this.#state;
    const awaited = new Set<string>();
    for (const [command, peers] of this.#waiting) {
      const left = peers.filter((peer) => this.#isAwaited(peer));
      for (const peer of left) awaited.add(peer);
      if (left.length > 0) continue;
      this.#waiting.delete(command);
      const heads = [...catalogue.heads()].filter(({ version }) => version > 0);
      const value = { kind: 'sync-catalogue', heads } as const;
      ctx.outputs.push({ kind: 'answered', id: command, result: { ok: true, value } });
    }
    if (awaited.size > 0) this.#ask([...awaited]);
  }

  #isAwaited(peer: string): boolean {
    return !this.isKnown(peer) && (this.#unknown.get(peer)?.failures ?? 0) < failuresMax;
  }

  #ask(awaited: readonly string[]): void {
    const { ctx } = this.#state;
    const { probeTimeoutMs, gossipIntervalMs } = ctx.options;
    if (ctx.now - this.#pulls.askingForAllSince >= probeTimeoutMs) {
      const [peer] = sample(awaited, 1, ctx.random, (name) => !this.#pulls.isAsking(name));
      if (peer !== undefined) this.#pulls.askForAll(peer);
    }
    if (this.#isArmed) return;
    this.#isArmed = true;
    this.#state.arm(gossipIntervalMs, 'catch-up');
  }
}
