/**
 * Compares the catalogue on a stream with peers from which no packet comes. Where a network lets only
 * TCP through, members stay alive by their stream probes, but no push and no digest arrives.
 */

import { pushPullIntervalMs } from '../scaling.ts';
import type { CataloguePulls } from './pulls.ts';
import type { CatalogueState } from './state.ts';

/**
 * Digest intervals without any packet after which packets count as blocked. One digest is expected in
 * each, so by chance this happens once in 22,000 times.
 */
const silentTicksMax = 10;

export class StreamFallback {
  readonly #state: CatalogueState;
  readonly #pulls: CataloguePulls;
  /** The peers that sent a packet since the last periodic comparison. */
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
   * Called at each digest. A node that gets no packets at all compares in place of each digest. Any other
   * does so as often as it exchanges its members, for packets may be blocked between two parts of a cluster.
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
