/**
 * Finds the processes that have ended together (docs/internals/adr/0011). Neighbours in name order have their tethers
 * only to each other, so no live node sees those in the middle of a group die. The node before the group therefore
 * checks the members that follow it, up to the first one that answers.
 *
 * A firewall refuses connections too, and a second witness would usually stand behind the same one. So the other
 * members are asked to ping the group, and a member fails only if none of them reaches it. A firewall can also cut off
 * all of them. But a group that ends closes all tethers at both of its ends, so the group fails only if the two
 * members at its far end were seen to end. After only one, a tether of the group may still be open.
 */

import type { Member } from '../../model/members/member.ts';
import { secondAttemptMs } from '../../model/messages/refusal-report.ts';
import { indexAfter } from '../gossip/ring.ts';
import type { DetectionScope } from '../scopes.ts';
import { refusalsWanted } from './death-checks.ts';
import type { DeathChecks } from './death-checks.ts';
import type { GroupReconnects } from './group-reconnects.ts';
import { groupMax, isLivePeer, isUnchanged, sendToPeers } from './live-peers.ts';
import { indirectPingFor } from './pings.ts';
import { Probe } from './probe.ts';
import type { RecentDeaths } from './recent-deaths.ts';
import { tethersDialled } from './tethers.ts';
import type { Tethers } from './tethers.ts';

interface Target {
  readonly member: Member;
  readonly probe: Probe;
}

interface Check {
  readonly startedAt: number;
  /** The members that follow this node, up to the first that has answered. */
  readonly targets: Target[];
  /** The number of rounds with connections and relays so far. */
  rounds: number;
  /** The first member that has answered. Until one has, this node itself ends the group. */
  bound: string;
}

export class GroupCheck {
  readonly #tethers: Tethers;
  readonly #deathChecks: DeathChecks;
  readonly #deaths: RecentDeaths;
  readonly #reconnects: GroupReconnects;
  #check: Check | undefined;
  /** Whether another check must follow the running one. */
  #isOutdated = false;

  constructor(
    tethers: Tethers,
    deathChecks: DeathChecks,
    deaths: RecentDeaths,
    reconnects: GroupReconnects,
  ) {
    this.#tethers = tethers;
    this.#deathChecks = deathChecks;
    this.#deaths = deaths;
    this.#reconnects = reconnects;
  }

  /** Called when a tether has closed in the way in which a kernel closes those of a dead process. */
  tetherEnded(ctx: DetectionScope, peer: string): void {
    this.#deaths.sawProcessEnd(ctx, peer);
    // A single death needs no more than its own check.
    if (this.#unwatched(ctx).some(({ name }) => !this.#deathChecks.hasOwn(name))) this.#start(ctx);
  }

  /** The member that answered the last check may have ended since, or may have turned out to be a Serf agent. */
  tetherRefused(ctx: DetectionScope): void {
    if (this.#deaths.hasJustSeenProcessEnd(ctx)) this.#start(ctx);
  }

  /** Discards the results so far, because this process was suspended and may have missed acks. */
  paused(): void {
    if (this.#check === undefined) return;
    cutAt(this.#check, 0);
    this.#isOutdated = true;
  }

  /** Called by the timer. Begins the next round, or ends the check. */
  due(ctx: DetectionScope): void {
    const check = this.#check;
    if (check === undefined) return;
    const silent = check.targets.filter(({ member }) => isUnchanged(ctx, member));
    if (silent.length > 0 && check.rounds < refusalsWanted) return round(ctx, check, silent);
    const refusing = silent.filter(({ probe }) => probe.refusals >= refusalsWanted);
    const last = refusing.at(-1)?.member;
    if (last !== undefined && this.#hasEndedAfter(ctx, check, last))
      this.#declare(ctx, check, refusing);
    // The news from the other end of the group may still be on its way.
    if (refusing.length > 0 && this.#deaths.hasJustSeenProcessEnd(ctx)) this.#isOutdated = true;
    // The processes of a group seldom end in the same instant, so the one that has answered may be dead by now.
    const hasDeaths = check.targets.some(({ member }) => !isLivePeer(ctx, member.name));
    cutAt(check, 0);
    this.#check = undefined;
    if (this.#isOutdated || hasDeaths) this.#start(ctx);
  }

  #start(ctx: DetectionScope): void {
    this.#isOutdated = this.#check !== undefined;
    if (this.#isOutdated || ctx.localState !== 'alive') return;
    const members = this.#unwatched(ctx);
    if (members.length === 0) return;
    const check: Check = { startedAt: ctx.now, targets: [], rounds: 0, bound: ctx.options.name };
    this.#check = check;
    // Datagrams alone find the end of the group, so that live members get no connections.
    for (const member of members) addTarget(ctx, check, member);
    ctx.arm(Math.max(secondAttemptMs, ackMsOf(ctx, members)), { kind: 'group-check' });
  }

  /** The live members that a check covers. */
  #candidates(ctx: DetectionScope): readonly string[] {
    return ctx.roster.names.filter(
      (name) =>
        isLivePeer(ctx, name) &&
        // Where UDP is blocked, nothing tells a restarting proxy from a dead process.
        !ctx.reconnectHints.tcpOnly.has(name) &&
        // The answer of a Serf agent must not end the check, because that agent does not check those that follow it.
        !this.#tethers.isUnsupportedBy(ctx.members.get(name) as Member),
    );
  }

  /** The live members between this node and the next one to which it has a tether. */
  #unwatched(ctx: DetectionScope): readonly Member[] {
    return namesUpTo(ctx, this.#candidates(ctx), this.#tethers.names)
      .slice(0, groupMax)
      .map((name) => ctx.members.get(name) as Member);
  }

  /** Whether so many members in a row after `last` were seen to end that no open tether can lead past them. */
  #hasEndedAfter(ctx: DetectionScope, { bound }: Check, last: Member): boolean {
    const ended = new Set(this.#deaths.failedWithoutSuspicion(ctx));
    const bounds = new Set([bound, ...this.#tethers.names]);
    const names = namesUpTo(ctx, [...this.#candidates(ctx), ...ended], bounds);
    if (!names.includes(last.name)) return false;
    let inRow = 0;
    for (const name of names.slice(names.indexOf(last.name))) {
      inRow = ended.has(name) ? inRow + 1 : 0;
      if (inRow === tethersDialled) return true;
    }
    return false;
  }

  #declare(ctx: DetectionScope, { startedAt }: Check, dead: readonly Target[]): void {
    const from = ctx.options.name;
    const checkedForMs = ctx.now - startedAt;
    const cause = { kind: 'process-gone', witnesses: [from], checkedForMs } as const;
    for (const { member } of dead) {
      const { name: node, incarnation } = member;
      this.#deaths.sawProcessEnd(ctx, node);
      this.#deaths.declare(ctx, { kind: 'dead', incarnation, node, from }, cause);
      this.#reconnects.add(ctx, node);
    }
  }
}

/** The names that follow this node in name order, up to the first of `bounds`. */
function namesUpTo(
  ctx: DetectionScope,
  names: readonly string[],
  bounds: ReadonlySet<string>,
): readonly string[] {
  // The shared ring is missing or out of date while a large cluster changes.
  const ring = [...names, ...bounds].sort();
  const first = indexAfter(ring, ctx.options.name);
  const following = [...ring.slice(first), ...ring.slice(0, first)];
  const end = following.findIndex((name) => bounds.has(name));
  return end === -1 ? following : following.slice(0, end);
}

/** The probe has no timer. The rounds of the check send its further pings, because they share packets and a deadline. */
function addTarget(ctx: DetectionScope, check: Check, member: Member): void {
  const index = check.targets.length;
  const probe = new Probe(ctx, 'group-check', member);
  check.targets.push({ member, probe });
  probe.run([{ udp: true }], () => {
    check.bound = member.name;
    cutAt(check, index);
  });
}

function cutAt({ targets }: Check, index: number): void {
  for (const { probe } of targets.splice(index)) probe.cancel();
}

/** Pings the silent members by UDP, by TCP and through the other members. */
function round(ctx: DetectionScope, check: Check, silent: readonly Target[]): void {
  const { probeTimeoutMs } = ctx.options;
  const group = new Set(silent.map(({ member }) => member.name));
  const requests = silent.map(({ member, probe: { sequence } }) =>
    ctx.codec.encode(indirectPingFor(ctx, member, { sequence, nack: false })),
  );
  const relays = sendToPeers(ctx, requests, group);
  for (const { probe } of silent) probe.send({ udp: true, tcpTimeoutMs: probeTimeoutMs });
  check.rounds += 1;
  // The relays get a probe timeout in all. The last round is short, so that its refusals are fresh at the verdict.
  const restMs = check.rounds < refusalsWanted ? probeTimeoutMs - secondAttemptMs : 0;
  const ackMs = ackMsOf(ctx, [...relays, ...silent.map(({ member }) => member)]);
  ctx.arm(Math.max(secondAttemptMs, restMs, ackMs), { kind: 'group-check' });
}

function ackMsOf(ctx: DetectionScope, members: readonly Member[]): number {
  return Math.max(...members.map(({ name }) => ctx.roundTrips.ackMs(name)));
}
