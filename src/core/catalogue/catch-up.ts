/**
 * Tracks the peers whose services are still unknown, and completes the commands that wait for those services. The peer
 * that answers a pull may itself be new and lack some data. So its answer lists the owners whose services it may lack.
 * This node then asks those owners directly.
 */

import type { OwnerHead } from '../../model/catalogue-message.ts';
import { sample } from '../../model/random.ts';
import type { CataloguePulls } from './pulls.ts';
import type { CatalogueState } from './state.ts';

/** Maximum number of failed requests for a peer's services. After that, this node stops waiting for those services. */
const failuresMax = 3;

/**
 * Number of answers needed from peers that run a release before 0.3.0, until the catalogue counts as complete. One
 * answer is not enough, because those releases do not say which members' services they may lack.
 */
const olderAnswersWanted = 2;

/**
 * How long to wait for a peer's services. The stream timeout applies instead if it is longer. By then, pushes and
 * digests have delivered the services of any working peer.
 */
const settleMsMin = 10_000;

/** A peer whose services are not known yet. */
interface Unknown {
  readonly since: number;
  failures: number;
  olderAnswers: number;
}

/** Describes whose services are included in the answer to a request for the whole catalogue. */
export interface Coverage {
  /** The service owners that the request listed, each with the latest version that this node knew. */
  readonly asked: readonly OwnerHead[];
  /** The owners whose services may be missing from the answer. Releases before 0.3.0 do not send this list. */
  readonly unsure: readonly string[] | undefined;
  /** The owners whose services have arrived only in part, because releases before 0.3.0 have lower size limits. */
  readonly narrowed: readonly string[];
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

  /** Called when a member has become a catalogue peer, or has restarted its catalogue with a new epoch. */
  met(peer: string): void {
    this.#unknown.set(peer, { since: this.#state.ctx.now, failures: 0, olderAnswers: 0 });
  }

  /** Stops waiting for a peer, because its services have arrived or it is no longer a peer. */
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

  /** Completes the command when the services of each current peer have arrived, or fetching them has failed. */
  wait(command: number): void {
    this.#waiting.set(command, [...this.#unknown.keys()]);
    this.proceed();
  }

  answered(peer: string, { asked, unsure, narrowed }: Coverage): void {
    const lacking = new Set([...(unsure ?? []), ...narrowed]);
    for (const { owner, epoch } of asked) {
      const unknown = this.#unknown.get(owner);
      const isSameEpoch = this.#state.catalogue.head(owner)?.epoch === epoch;
      if (unknown === undefined || lacking.has(owner) || !isSameEpoch) continue;
      if (unsure === undefined) unknown.olderAnswers += 1;
      const isSure = unsure !== undefined || unknown.olderAnswers >= olderAnswersWanted;
      if (isSure) this.settled(owner);
    }
    this.settled(peer);
  }

  failed(peer: string): void {
    const unknown = this.#unknown.get(peer);
    if (unknown !== undefined) unknown.failures += 1;
  }

  /** Called by the timer. Requests the services from another peer, so that a hanging peer does not delay commands. */
  due(): void {
    this.#isArmed = false;
    this.proceed();
  }

  /** Completes the commands whose awaited services have arrived. Requests the services that are still missing. */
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
