/**
 * Compares the catalogue over TCP with peers from which no UDP packets arrive. If a network blocks UDP, members stay
 * alive through their TCP probes, but the catalogue's UDP messages are lost.
 */

import { pushPullIntervalMs } from '../scaling.ts';
import type { CataloguePulls } from './pulls.ts';
import type { CatalogueState } from './state.ts';

/**
 * Maximum number of consecutive digest intervals without a UDP packet. Above this limit, UDP is considered blocked. If
 * UDP works, about one digest arrives per interval. The chance of ten silent intervals in a row is then only 1 in
 * 22,000.
 */
const silentTicksMax = 10;

export class StreamFallback {
  readonly #state: CatalogueState;
  readonly #pulls: CataloguePulls;
  /** The peers that have sent a UDP packet since the last periodic catalogue comparison over TCP. */
  readonly #received = new Set<string>();
  #comparedAt: number;
  #silentTicks = 0;

  constructor(state: CatalogueState, pulls: CataloguePulls) {
    this.#state = state;
    this.#pulls = pulls;
    this.#comparedAt = state.ctx.now;
  }

  received(peer: string): void {
    this.#received.add(peer);
    this.#silentTicks = 0;
  }

  /**
   * Starts a comparison of catalogues over TCP if one is due. It chooses a peer that has sent no UDP packet lately.
   * A comparison is due once per push/pull interval, or at every tick while UDP seems blocked.
   */
  tick(): void {
    const { ctx, peers, catalogue } = this.#state;
    this.#silentTicks = peers.size === 0 ? 0 : this.#silentTicks + 1;
    const intervalMs = pushPullIntervalMs(ctx.options.pushPullIntervalMs, peers.size + 1);
    const isPeriodic = intervalMs > 0 && ctx.now - this.#comparedAt >= intervalMs;
    if (!isPeriodic && this.#silentTicks <= silentTicksMax) return;
    const [peer] = peers.sample(1, ctx.random, (name) => !this.#received.has(name));
    this.#received.clear();
    this.#comparedAt = ctx.now;
    if (peer !== undefined) this.#pulls.compare(peer, catalogue.currentHeads());
  }
}
