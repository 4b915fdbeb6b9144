/**
 * Checks whether a node with a given name still answers at an address. The check is one ping, sent by UDP and TCP. It
 * distinguishes a live member from the stale record of a dead process. A failed check does not make the node suspect.
 */

import type { Address } from '../../model/addresses/address.ts';
import type { PingScope } from '../scopes.ts';
import { sendParts } from '../gossip/gossip.ts';
import { pingFor, pingOverTcp } from './pings.ts';

/**
 * The result of an address check. `refused` means that no process listens at the address. `silent` means that the node
 * did not answer in time.
 */
export type AddressCheckOutcome = 'answers' | 'refused' | 'silent';

/** Maximum number of concurrent address checks. At this limit, no further check is started. */
export const addressChecksMax = 64;

/** Minimum time to keep waiting for a UDP ack after the TCP connection was refused. */
const graceMsMin = 20;

/**
 * Starts a check. If the check starts, `done` is called once with the outcome.
 * @returns false if too many checks are running
 */
export function checkAddress(
  ctx: PingScope,
  target: Address & { readonly name: string },
  done: (outcome: AddressCheckOutcome) => void,
): boolean {
  if (ctx.pings.of('address-check').size >= addressChecksMax) return false;
  const startedAt = ctx.now;
  const ackMs = ctx.roundTrips.ackMs(target.name);
  let isRefused = false;
  const end = (outcome: AddressCheckOutcome): void => {
    ctx.pings.close(sequence);
    done(outcome);
  };
  const sequence = ctx.pings.open('address-check', {
    acked: () => end('answers'),
    failed: ({ reason }) => {
      // Only a refused connection suggests that no process listens at the address.
      if (reason !== 'refused') return;
      isRefused = true;
      ctx.arm(Math.max(graceMsMin, ackMs, 2 * (ctx.now - startedAt)), { kind: 'ping', sequence });
    },
    due: () => end(isRefused ? 'refused' : 'silent'),
  });
  const ping = pingFor(ctx, target, sequence);
  // Skips the UDP ping if the target has this node's name. A UDP ack could carry gossip, which would make this node
  // part of the cluster. This node must stay out of the cluster while another node uses the same name.
  if (!ctx.isSelf(target.name)) sendParts(ctx, target, [ctx.codec.encode(ping)], false);
  // A ping by TCP takes two round trips.
  const timeoutMs = Math.max(ctx.options.probeTimeoutMs, 2 * ackMs);
  pingOverTcp(ctx, target, ping, timeoutMs);
  ctx.arm(timeoutMs, { kind: 'ping', sequence });
  return true;
}
