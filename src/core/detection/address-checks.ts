/**
 * Checks whether a node with a given name still answers at an address. The check is one ping, sent by UDP and TCP. It
 * distinguishes a live member from the stale record of a dead process. A failed check does not make the node suspect.
 */

import type { Address } from '../../model/address.ts';
import type { Context } from '../context.ts';
import { sendParts } from '../gossip/gossip.ts';
import type { ExchangeFailure } from '../input.ts';
import { pingFor } from './prober.ts';

/**
 * The result of an address check. `refused` means that no process listens at the address. `silent` means that the node
 * did not answer in time.
 */
export type AddressCheckOutcome = 'answers' | 'refused' | 'silent';

/** Maximum number of concurrent address checks. At this limit, no further check is started. */
export const addressChecksMax = 64;

/** Minimum time to keep waiting for a UDP ack after the TCP connection was refused. */
const graceMsMin = 20;

interface AddressCheck {
  readonly startedAt: number;
  readonly ackMs: number;
  readonly done: (outcome: AddressCheckOutcome) => void;
  isRefused: boolean;
}

export class AddressChecks {
  readonly #running = new Map<number, AddressCheck>();

  /**
   * Starts a check. If the check starts, `done` is called once with the outcome.
   * @returns false if too many checks are running
   */
  start(
    ctx: Context,
    target: Address & { readonly name: string },
    done: (outcome: AddressCheckOutcome) => void,
  ): boolean {
    if (this.#running.size >= addressChecksMax) return false;
    const sequence = ctx.nextSequence();
    const ackMs = ctx.roundTrips.ackMs(target.name);
    this.#running.set(sequence, { startedAt: ctx.now, ackMs, done, isRefused: false });
    const ping = pingFor(ctx, target, sequence);
    const to = { ip: target.ip, port: target.port };
    // Skips the UDP ping if the target has this node's name. A UDP ack could carry gossip, which would make this node
    // part of the cluster. This node must stay out of the cluster while another node uses the same name.
    if (!ctx.isSelf(target.name)) sendParts(ctx, to, [ctx.codec.encode(ping)], false);
    // A ping by TCP takes two round trips.
    const timeoutMs = Math.max(ctx.options.probeTimeoutMs, 2 * ackMs);
    ctx.outputs.push({
      kind: 'exchange',
      exchange: ctx.exchanges.open({ kind: 'address-check', sequence }),
      to,
      request: ping,
      expectsReply: true,
      timeoutMs,
    });
    ctx.arm(timeoutMs, { kind: 'address-check', sequence });
    return true;
  }

  /** Handles an ack that arrived by UDP or TCP. */
  acknowledged(sequence: number): void {
    this.#end(sequence, 'answers');
  }

  /** Called when the TCP ping has failed. Only a refused connection suggests that no process listens at the address. */
  failed(ctx: Context, sequence: number, { reason }: ExchangeFailure): void {
    const check = this.#running.get(sequence);
    if (check === undefined || reason !== 'refused') return;
    check.isRefused = true;
    const graceMs = Math.max(graceMsMin, check.ackMs, 2 * (ctx.now - check.startedAt));
    ctx.arm(graceMs, { kind: 'address-check', sequence });
  }

  /** Ends a check that has timed out. */
  due(sequence: number): void {
    const check = this.#running.get(sequence);
    if (check !== undefined) this.#end(sequence, check.isRefused ? 'refused' : 'silent');
  }

  #end(sequence: number, outcome: AddressCheckOutcome): void {
    const check = this.#running.get(sequence);
    this.#running.delete(sequence);
    check?.done(outcome);
  }
}
