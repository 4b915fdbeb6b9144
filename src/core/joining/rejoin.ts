/**
 * Brings back a node that has restarted without seeds. It knows nobody, but its cluster still pings it. The members list
 * it as alive once it answers, so none of them reconnects to it, or dials it as a seed.
 */

import type { Address } from '../../model/address.ts';
import { backOffMs } from '../../model/back-off.ts';
import type { Ping } from '../../model/message.ts';
import type { Context } from '../context.ts';
import type { PushPullPurpose } from './exchanges.ts';
import { startPushPull } from './push-pull.ts';
import type { OldEvents } from './serf-state.ts';

/**
 * Schedules a push/pull with the sender of a ping. The delay lets a node that has seeds join through them. It grows with
 * each attempt, because the sender may be unreachable or refused for good, and a state is costly to encode.
 */
export function notePinger(ctx: Context, ping: Ping, to: Address): void {
  if (ctx.knownMembers > 1) {
    ctx.rejoinAttempts = 0;
    return;
  }
  const { probeIntervalMs: firstMs, pushPullIntervalMs: maxMs } = ctx.options;
  // A member's ping has both names.
  if (ping.node === '' || ping.sourceNode === '' || maxMs === 0) return;
  // A process with the same name only checks whether that name is taken.
  if (ctx.isSelf(ping.sourceNode)) return;
  if (ctx.pinger === undefined) {
    ctx.rejoinAttempts += 1;
    ctx.arm(backOffMs(ctx.rejoinAttempts, { firstMs, maxMs }), { kind: 'rejoin' });
  }
  ctx.pinger = { name: ping.sourceNode, to };
}

export function rejoin(ctx: Context): void {
  const { pinger } = ctx;
  ctx.pinger = undefined;
  if (pinger === undefined || ctx.hasPeers || ctx.localState !== 'alive') return;
  startPushPull(ctx, pinger.to, { kind: 'rejoin', ...pinger });
}

/** A rejoin delivers no old events, because the program might still call `join` with `ignoreOld`. */
export function oldEventsOf(ctx: Context, { kind }: PushPullPurpose): OldEvents {
  if (kind !== 'rejoin') return 'deliver';
  return ctx.options.rejoinIgnoresOld === true ? 'ignore' : 'defer';
}
