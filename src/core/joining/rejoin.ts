/**
 * Brings back a node that has restarted without seeds. It knows nobody, but its cluster still pings it. The members list
 * it as alive once it answers, so none of them reconnects to it, or dials it as a seed.
 */

import type { Address } from '../../model/addresses/address.ts';
import { backOffMs } from '../../utils/back-off.ts';
import type { Ping } from '../../model/messages/message.ts';
import type { EngineScope } from '../scopes.ts';
import type { PushPullPurpose } from './exchanges.ts';
import { startPushPull } from './push-pull.ts';
import type { OldEvents } from './serf-state.ts';

export class Rejoin {
  /** The last node that pinged this node by name while this node knew nobody. */
  #pinger: { readonly name: string; readonly to: Address } | undefined;
  /** The number of push/pulls that were scheduled since this node last knew another member. */
  #attempts = 0;

  /**
   * Schedules a push/pull with the sender of a ping. The delay lets a node that has seeds join through them. It grows with
   * each attempt, because the sender may be unreachable or refused for good, and a state is costly to encode.
   */
  pinged(ctx: EngineScope, ping: Ping, to: Address): void {
    if (ctx.census.known > 1) {
      this.#attempts = 0;
      return;
    }
    const { probeIntervalMs: firstMs, pushPullIntervalMs: maxMs } = ctx.options;
    // A member's ping has both names.
    if (ping.node === '' || ping.sourceNode === '' || maxMs === 0) return;
    // A process with the same name only checks whether that name is taken.
    if (ctx.isSelf(ping.sourceNode)) return;
    if (this.#pinger === undefined) {
      this.#attempts += 1;
      ctx.arm(backOffMs(this.#attempts, { firstMs, maxMs }), { kind: 'rejoin' });
    }
    this.#pinger = { name: ping.sourceNode, to };
  }

  due(ctx: EngineScope): void {
    const pinger = this.#pinger;
    this.#pinger = undefined;
    if (pinger === undefined || ctx.hasPeers || ctx.localState !== 'alive') return;
    startPushPull(ctx, pinger.to, { kind: 'rejoin', ...pinger });
  }
}

/** A rejoin delivers no old events, because the program might still call `join` with `ignoreOld`. */
export function oldEventsOf(ctx: EngineScope, { kind }: PushPullPurpose): OldEvents {
  if (kind !== 'rejoin') return 'deliver';
  return ctx.options.rejoinIgnoresOld === true ? 'ignore' : 'defer';
}
