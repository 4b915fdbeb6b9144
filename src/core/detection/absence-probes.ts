/**
 * Probes the members that are silent in a roll call, over TCP and through the members that have answered. A relay's nack
 * says that it cannot reach the member either, which is what a confirmation of a suspicion says. So a member with such
 * nacks is _absent_: it is suspected, and has the shortest suspicion timeout to refute that.
 */

import type { Member } from '../../model/members/member.ts';
import { applySuspect } from '../membership/nodes.ts';
import type { DetectionScope } from '../scopes.ts';
import { closeProbe, newProbe, probeIndirectly, reportOf, takeNack } from './prober.ts';
import type { Probe } from './prober.ts';
import { repeatAccusation, sendAccusation } from './accusations.ts';
import { isUnchanged } from './live-peers.ts';
import type { Suspicion } from './suspicions.ts';

/** The wait for nacks, in probe timeouts. A Serf agent sends its nack only after a whole one. */
const nackTimeouts = 1.2;

export class AbsenceProbes {
  readonly #byName = new Map<string, Probe>();
  readonly #onAbsence: (ctx: DetectionScope) => void;

  constructor(onAbsence: (ctx: DetectionScope) => void) {
    this.#onAbsence = onAbsence;
  }

  start(ctx: DetectionScope, targets: Iterable<Member>, relays: readonly string[]): void {
    // A node that reaches nobody learns nothing about the others.
    if (relays.length === 0) return;
    const { probeIntervalMs, probeTimeoutMs } = ctx.options;
    const distanceMs = Math.max(...relays.map((name) => ctx.roundTrips.ackMs(name)));
    const nackMs = nackTimeouts * probeTimeoutMs + distanceMs;
    // A direct ack counts until the round of the roll call ends.
    const deadlineAt = ctx.now + Math.max(nackMs, probeIntervalMs / 2);
    for (const target of targets) {
      const { name } = target;
      const isKnown = this.#byName.has(name) || ctx.suspicions.get(name)?.absence !== undefined;
      if (isKnown || !isUnchanged(ctx, target)) continue;
      const sequence = ctx.pings.open('roll-call', {
        acked: () => this.#acked(ctx, probe),
        nacked: (from) => takeNack(probe, from),
        due: () => this.#due(ctx, probe, relays),
      });
      const probe: Probe = { ...newProbe(ctx, target, sequence), deadlineAt };
      this.#byName.set(name, probe);
      probeIndirectly(ctx, probe, relays);
      ctx.deadlines.arm(deadlineAt, { kind: 'ping', sequence });
    }
  }

  /** Ends the probe of a member, if there is one. */
  end(ctx: DetectionScope, name: string): void {
    const probe = this.#byName.get(name);
    if (probe !== undefined) closeProbe(ctx, probe);
    this.#byName.delete(name);
  }

  abandon(ctx: DetectionScope): void {
    for (const name of this.#byName.keys()) this.end(ctx, name);
  }

  /** A suspect that only the relays reach can also refute only through them. */
  #acked(ctx: DetectionScope, { target, relays }: Probe): void {
    this.end(ctx, target.name);
    const suspicion = ctx.suspicions.get(target.name);
    if (suspicion?.isProvisional !== false) return;
    for (const { name } of relays) sendAccusation(ctx, suspicion, name);
  }

  #due(ctx: DetectionScope, probe: Probe, relays: readonly string[]): void {
    const { name: node, incarnation } = probe.target;
    this.end(ctx, node);
    const nackedBy = probe.relays.filter(({ nacked }) => nacked).map(({ name }) => name);
    if (nackedBy.length <= probe.relays.length / 2 || !isUnchanged(ctx, probe.target)) return;
    // A running suspicion gets no confirmation by gossip. That would end it early on nodes that verify no failure.
    if (ctx.suspicions.get(node)?.isProvisional !== false) {
      const suspect = { kind: 'suspect', incarnation, node, from: ctx.options.name } as const;
      applySuspect(ctx, suspect, { kind: 'probe', report: reportOf(ctx, probe) });
    }
    ctx.suspicions.confirmAbsence(ctx, ctx.suspicions.get(node) as Suspicion, nackedBy);
    repeatAccusation(ctx, { kind: 'absence', name: node, since: ctx.now, relays, repeats: 0 });
    this.#onAbsence(ctx);
  }
}
