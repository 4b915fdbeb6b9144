/**
 * Probes a member on demand. When a client's requests to a member get no answer, the client asks for a probe at once.
 * It does not wait for SWIM's next regular probe (docs/internals/adr/0017).
 *
 * The client gets the result early, because avoiding an instance by mistake costs little. The member becomes suspect
 * only after the full duration of a probe. That suspicion is _provisional_, which means that it never times out. So
 * SWIM's regular probes still decide whether and when the member fails.
 */

import { TokenBucket } from '../catalogue/token-bucket.ts';
import type { Address } from '../model/address.ts';
import type { Context } from './context.ts';
import { isLive } from './context.ts';
import { sendMessages } from './gossip.ts';
import { applySuspect } from './nodes.ts';
import { accuse, newProbe, pingFor, probeIndirectly, reportOf, takeNack } from './prober.ts';
import type { Probe } from './prober.ts';

/** Rate limit for on-demand probes. Above the limit, the member is not probed, and the result is "not silent". */
export const demandProbes = { perSecond: 100, burst: 100 } as const;

/** A member counts as silent if it does not answer within this fraction of the probe timeout. */
const silenceShare = 0.7;

/** Maximum number of direct pings per probe. With several pings, packet loss rarely looks like silence. */
const pingsMax = 4;

interface DemandProbe extends Probe {
  /** The ids of the commands that wait for the result. */
  readonly commands: number[];
  pings: number;
  isAcked: boolean;
}

export class DemandProbes {
  /** The probes by member name. An answered probe stays until its next timer, so later commands reuse its result. */
  readonly #byName = new Map<string, DemandProbe>();
  readonly #bySequence = new Map<number, DemandProbe>();
  #budget: TokenBucket | undefined;

  /** Probes the member `name`. Completes the command as soon as it is known whether the member answers. */
  ask(ctx: Context, command: number, name: string): void {
    const probe = this.#byName.get(name) ?? this.#start(ctx, name);
    if (probe === undefined || probe.isAcked) answer(ctx, [command], false);
    else probe.commands.push(command);
  }

  /** Handles an ack that arrived directly, through a relay or over TCP. */
  acknowledged(ctx: Context, sequence: number): void {
    const probe = this.#bySequence.get(sequence);
    if (probe === undefined) return;
    probe.isAcked = true;
    answer(ctx, probe.commands.splice(0), false);
  }

  nacked(sequence: number, from: Address): void {
    const probe = this.#bySequence.get(sequence);
    if (probe !== undefined) takeNack(probe, from);
  }

  /** Called by the timer: takes the next step of a probe. */
  due(ctx: Context, sequence: number): void {
    const probe = this.#bySequence.get(sequence);
    if (probe === undefined) return;
    if (probe.isAcked) return this.#end(ctx, probe);
    if (probe.pings < pingsMax) return ping(ctx, probe);
    // A member that has left is not reported as silent. It ignores pings, but its server may still finish requests.
    answer(ctx, probe.commands.splice(0), isLive(ctx.members.get(probe.target.name)));
    const { deadlineAt } = probe;
    if (ctx.now < deadlineAt)
      return ctx.deadlines.arm(deadlineAt, { kind: 'demand-probe', sequence });
    this.#end(ctx, probe);
    suspect(ctx, probe);
  }

  /** Ends all probes without a result, because this process was suspended and may have missed acks. */
  abandon(ctx: Context): void {
    for (const probe of this.#byName.values()) {
      answer(ctx, probe.commands, false);
      this.#end(ctx, probe);
    }
  }

  #start(ctx: Context, name: string): DemandProbe | undefined {
    const target = ctx.members.get(name);
    if (target === undefined || !isLive(target) || ctx.isSelf(name)) return undefined;
    this.#budget ??= new TokenBucket(demandProbes, ctx.now);
    if (this.#budget.available(ctx.now) < 1) return undefined;
    this.#budget.spend(1, ctx.now);
    const probe = { ...newProbe(ctx, target), commands: [], pings: 0, isAcked: false };
    this.#byName.set(name, probe);
    this.#bySequence.set(probe.sequence, probe);
    // Tells the member that it is suspected. A recovered member refutes this at once, so all clients use it again.
    if (target.nodeState === 'suspect') accuse(ctx, target);
    ping(ctx, probe);
    return probe;
  }

  #end(ctx: Context, { target, sequence, exchange }: DemandProbe): void {
    if (exchange !== undefined) ctx.exchanges.close(exchange);
    this.#byName.delete(target.name);
    this.#bySequence.delete(sequence);
  }
}

/** Sends the next ping. Indirect probes start with the second ping, because a healthy member answers the first. */
function ping(ctx: Context, probe: DemandProbe): void {
  const { target, sequence } = probe;
  // No gossip is added to this packet, because it would be wasted on a machine that is probably gone.
  sendMessages(ctx, target, [ctx.codec.encode(pingFor(ctx, target, sequence))]);
  probe.pings += 1;
  if (probe.pings === 2) probeIndirectly(ctx, probe);
  const silenceMs = ctx.awareness.scale(silenceShare * ctx.options.probeTimeoutMs);
  ctx.arm(silenceMs / pingsMax, { kind: 'demand-probe', sequence });
}

function suspect(ctx: Context, probe: DemandProbe): void {
  const nacks = probe.relays.filter(({ sendsNacks }) => sendsNacks);
  // If the nodes that relay the indirect pings do not answer either, this node itself is probably cut off.
  if (nacks.length > 0 && !nacks.some(({ nacked }) => nacked)) return;
  const { name: node, incarnation } = probe.target;
  applySuspect(
    ctx,
    { kind: 'suspect', incarnation, node, from: ctx.options.name, isProvisional: true },
    { kind: 'probe', report: reportOf(ctx, probe) },
  );
}

function answer(ctx: Context, commands: readonly number[], isSilent: boolean): void {
  const result = { ok: true, value: { kind: 'probe', isSilent } } as const;
  for (const id of commands) ctx.outputs.push({ kind: 'answered', id, result });
}
