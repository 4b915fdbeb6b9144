/**
 * Checks whether a node with a given name still answers at an address. The check is one ping, sent by UDP and TCP. It
 * distinguishes a live member from the stale record of a dead process. A failed check does not make the node suspect.
 */

import type { ProbeScope } from '../scopes.ts';
import type { Target } from './pings.ts';
import { Probe } from './probe.ts';
import type { Outcome, Plan } from './probe.ts';

/** Maximum number of concurrent address checks. At this limit, no further check is started. */
export const addressChecksMax = 64;

/** Minimum time to keep waiting for a UDP ack after the TCP connection was refused. */
const graceMsMin = 20;

/**
 * Starts a check. If the check starts, `done` is called once with the outcome.
 * @returns false if too many checks are running
 */
export function checkAddress(
  ctx: ProbeScope,
  target: Target,
  done: (outcome: Outcome) => void,
): boolean {
  if (ctx.pings.of('address-check').size >= addressChecksMax) return false;
  const probe = new Probe(ctx, 'address-check', target);
  probe.run(plan(ctx, probe, target), done);
  return true;
}

function* plan(ctx: ProbeScope, probe: Probe, { name }: Target): Plan {
  const ackMs = ctx.roundTrips.ackMs(name);
  // A ping by TCP takes two round trips.
  const timeoutMs = Math.max(ctx.options.probeTimeoutMs, 2 * ackMs);
  // Skips the UDP ping if the target has this node's name. A UDP ack could carry gossip, which would make this node
  // part of the cluster. This node must stay out of the cluster while another node uses the same name.
  yield { udp: !ctx.isSelf(name), tcpTimeoutMs: timeoutMs, waitMs: timeoutMs, endsOn: 'refusal' };
  if (probe.refusals === 0) return;
  const tookMs = ctx.now - probe.startedAt;
  const graceMs = Math.max(graceMsMin, ackMs, 2 * tookMs);
  yield { waitMs: Math.min(graceMs, timeoutMs - tookMs) };
}
