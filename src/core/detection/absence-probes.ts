/**
 * Probes the members that are silent in a roll call, over TCP and through the members that have answered. A relay's nack
 * says that it cannot reach the member either, which is what a confirmation of a suspicion says. So a member with such
 * nacks is _absent_: it is suspected, and has the shortest suspicion timeout to refute that.
 */

import type { Member } from '../../model/members/member.ts';
import { applySuspect } from '../membership/nodes.ts';
import type { DetectionScope } from '../scopes.ts';
import { accusationOf, repeatAccusation, sendAccusation } from './accusations.ts';
import { isUnchanged } from './live-peers.ts';
import { indirectRoutes, Probe, reportOf } from './probe.ts';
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
    const waitMs = Math.max(nackMs, probeIntervalMs / 2);
    for (const target of targets) {
      const { name } = target;
      const isKnown = this.#byName.has(name) || ctx.suspicions.get(name)?.absence !== undefined;
      if (isKnown || !isUnchanged(ctx, target)) continue;
      const probe = new Probe(ctx, 'roll-call', target);
      this.#byName.set(name, probe);
      probe.run([{ ...indirectRoutes(ctx, target, waitMs, relays), waitMs }], (outcome) => {
        this.#byName.delete(name);
        if (outcome === 'acked') accuseThroughRelays(ctx, probe, target);
        else this.#unanswered(ctx, probe, target, relays);
      });
    }
  }

  /** Ends the probe of a member, if there is one. */
  end(name: string): void {
    this.#byName.get(name)?.cancel();
    this.#byName.delete(name);
  }

  /** Cancels all probes, because this process was suspended and might have missed acks. */
  paused(): void {
    for (const name of this.#byName.keys()) this.end(name);
  }

  #unanswered(ctx: DetectionScope, probe: Probe, target: Member, relays: readonly string[]): void {
    const { name } = target;
    const nackedBy = probe.relays.filter(({ nacked }) => nacked).map((relay) => relay.name);
    if (nackedBy.length <= probe.relays.length / 2 || !isUnchanged(ctx, target)) return;
    // A running suspicion gets no confirmation by gossip. That would end it early on nodes that verify no failure.
    if (ctx.suspicions.get(name)?.isProvisional !== false) {
      applySuspect(ctx, accusationOf(ctx, target), { kind: 'probe', report: reportOf(ctx, probe) });
    }
    ctx.suspicions.confirmAbsence(ctx, ctx.suspicions.get(name) as Suspicion, nackedBy);
    repeatAccusation(ctx, { kind: 'absence', name, since: ctx.now, relays, repeats: 0 });
    this.#onAbsence(ctx);
  }
}

/** A suspect that only the relays reach can also refute only through them. */
function accuseThroughRelays(ctx: DetectionScope, { relays }: Probe, target: Member): void {
  const suspicion = ctx.suspicions.get(target.name);
  if (suspicion?.isProvisional !== false) return;
  for (const { name } of relays) sendAccusation(ctx, suspicion, name);
}
