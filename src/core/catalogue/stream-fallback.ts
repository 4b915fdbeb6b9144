/**
 * Compares the catalogue over TCP with peers from which no UDP packets arrive. If a network blocks UDP, members stay
 * alive through their TCP probes, but the catalogue's UDP messages are lost.
 */

import { pushPullIntervalMs } from '../scaling.ts';
import type { CataloguePulls } from './pulls.ts';
import type { CatalogueState } from './state.ts';

/**
 * Maximum number of digest intervals in a row without a UDP packet. After that, UDP counts as blocked. On average, one
 * digest (a peer's catalogue hashes) arrives per interval. If UDP works, the chance of ten empty intervals in a row is
 * 1 in 22,000.
 */
const silentTicksMax = 10;

export class StreamFallback {
  readonly #state: CatalogueState;
  readonly #pulls: CataloguePulls;
  /** The peers that have sent a UDP packet since the last periodic catalogue comparison over TCP. */
  readonly #heard = new Set<string>();
  #comparedAt: number;
  #silentTicks = 0;

  constructor(state: CatalogueState, pulls: CataloguePulls) {
    this.#state = state;
    this.#pulls = pulls;
    this.#comparedAt = state.ctx.now;
  }

  heard(peer: string): void {
    this.#heard.add(peer);
    this.#silentTicks = 0;
  }

  /**
   * Called once per digest interval. Compares the catalogue over TCP with a peer that has sent no UDP packet lately.
   * The comparison normally runs once per push/pull interval. It runs at every call while UDP seems to be blocked for
   * all peers (see `silentTicksMax`).
   */
  tick(): void {
    const { ctx, peers, catalogue } = this.#state;
    this.#silentTicks = peers.size === 0 ? 0 : this.#silentTicks + 1;
    const intervalMs = pushPullIntervalMs(ctx.options.pushPullIntervalMs, peers.size + 1);
    const isPeriodic = intervalMs > 0 && ctx.now - this.#comparedAt >= intervalMs;
    if (!isPeriodic && this.#silentTicks <= silentTicksMax) return;
    const [peer] = peers.sample(1, ctx.random, (name) => !this.#heard.has(name));
    this.#heard.clear();
    this.#comparedAt = ctx.now;
    if (peer !== undefined) this.#pulls.compare(peer, [...catalogue.heads()]);
  }
}
