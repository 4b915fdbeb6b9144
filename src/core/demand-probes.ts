/**
 * Probes on demand. When requests to a member go unanswered, their client asks whether the member's
 * machine is silent, instead of waiting until SWIM probes it (docs/internals/adr/0017).
 *
 * The client gets its answer early, because avoiding an instance by mistake costs little. The member
 * is only suspected after the full time of a probe, and that suspicion is provisional: it never times
 * out, so SWIM's own probes still decide whether and when the member fails.
 */

import { TokenBucket } from '../catalogue/token-bucket.ts';
import type { Address } from '../model/address.ts';
import type { Context } from './context.ts';
import { isLive } from './context.ts';
import { sendMessages } from './gossip.ts';
import { applySuspect } from './nodes.ts';
import { accuse, newProbe, pingFor, probeIndirectly, reportOf, takeNack } from './prober.ts';
import type { Probe } from './prober.ts';

/** Rate limit for probes on demand. Beyond it, a member does not count as silent, and SWIM decides. */
export const demandProbes = { perSecond: 100, burst: 100 } as const;

/** A member is silent if it does not answer within this share of the probe timeout. */
const silenceShare = 0.7;

/** Direct pings in that time. With several, packet loss rarely looks like silence. */
const pingsMax = 4;

interface DemandProbe extends Probe {
  /** The ids of the commands that wait for the result. */
  readonly commands: number[];
  pings: number;
  isAcked: boolean;
}

export class DemandProbes {
  /** At most one probe per member. An answered probe stays until its next timer, and answers further commands. */
  readonly #byName = new Map<string, DemandProbe>();
  readonly #bySequence = new Map<number, DemandProbe>();
  #budget: TokenBucket | undefined;

  /** Answers the command as soon as it is known whether the member is silent. */
  ask(ctx: Context, command: number, name: string): void {
    const probe = this.#byName.get(name) ?? this.#start(ctx, name);
    if (probe === undefined || probe.isAcked) answer(ctx, [command], false);
    else probe.commands.push(command);
  }

  /** Takes an ack: direct, relayed or from a stream. */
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
    // A member that has left meanwhile answers no pings, but its server may still finish requests.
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
    // A suspect that is back refutes at once, so that the other callers use it again too.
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

/** Sends the next ping. A healthy member answers the first, so only the second involves other nodes. */
function ping(ctx: Context, probe: DemandProbe): void {
  const { target, sequence } = probe;
  // No broadcasts are added: their transmissions would be wasted on a machine that is probably gone.
  sendMessages(ctx, target, [ctx.codec.encode(pingFor(ctx, target, sequence))]);
  probe.pings += 1;
  if (probe.pings === 2) probeIndirectly(ctx, probe);
  const silenceMs = ctx.awareness.scale(silenceShare * ctx.options.probeTimeoutMs);
  ctx.arm(silenceMs / pingsMax, { kind: 'demand-probe', sequence });
}

function suspect(ctx: Context, probe: DemandProbe): void {
  const nacks = probe.relays.filter(({ sendsNacks }) => sendsNacks);
  // If the relays are silent too, this node is probably the one that is cut off.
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
