/**
 * An engine, and beside it the lifecycle machine of each member, which is told what the engine is told. No member ever
 * answers a ping. A machine hears of another node's verdict when the engine has had the time to verify it, and not at
 * all of an alive message that the member's tombstone covers.
 */

import { createActor } from 'xstate';
import type { ActorRefFrom } from 'xstate';
import type { Input } from '../../../src/core/input.ts';
import type { ProtocolLimits, ProtocolTiming } from '../../../src/core/options.ts';
import type { Output } from '../../../src/core/output.ts';
import { lifecycleMachine } from '../../../src/machines/index.ts';
import type { LifecycleContext, LifecycleEvent } from '../../../src/machines/index.ts';
import type { Fact } from '../../../src/model/members/fact.ts';
import { profiles } from '../../../src/node/options/profiles.ts';
import { names, receivingHarness, startedAt } from '../../support/engine/drawn-messages.ts';
import type { Claim, Said } from '../../support/engine/drawn-messages.ts';
import type { Harness } from '../../support/engine/harness.ts';
import { hasReturned } from '../cluster/reference-serf.ts';

/** Of one member, as the engine or the machine has it. */
export interface Standing extends Pick<
  LifecycleContext,
  'node' | 'incarnation' | 'address' | 'statusTime'
> {
  readonly status: string;
}

type Dead = Extract<LifecycleEvent, { readonly type: 'dead' }>;

interface Twin {
  readonly actor: ActorRefFrom<typeof lifecycleMachine>;
  /** When the intent was heard that is kept for when it is a member. */
  keptSince: number;
  /** The member's incarnation, also after SWIM has forgotten it. */
  lastIncarnation: number;
  /** The newest dead message that the engine has yet to verify. */
  verdict: Dead | undefined;
}

export type Timeouts = Pick<
  ProtocolLimits & ProtocolTiming,
  | 'gossipToTheDeadMs'
  | 'reconnectTimeoutMs'
  | 'tombstoneTimeoutMs'
  | 'recentIntentTimeoutMs'
  | 'deadNodeReclaimMs'
>;

const reapIntervalMs = 2_000;

export class Twins {
  readonly #harness: Harness;
  readonly #timeouts: Timeouts;
  readonly #twins = new Map<string, Twin>();
  readonly #onChange: (from: string, to: string, event: string) => void;

  /** `onChange` hears of each change of a machine's state. */
  constructor(timeouts: Timeouts, onChange: (from: string, to: string, event: string) => void) {
    this.#harness = receivingHarness({ ...timeouts, reapIntervalMs });
    this.#timeouts = timeouts;
    this.#onChange = onChange;
    for (const name of names) {
      this.#twins.set(name, {
        actor: createActor(lifecycleMachine).start(),
        keptSince: 0,
        lastIncarnation: 0,
        verdict: undefined,
      });
    }
  }

  /** Says something to the engine, and the same to the machines. */
  say(input: Input, claims: readonly Said[]): void {
    const heard = claims.flatMap((claim) =>
      this.#eventsOf(claim).map((one) => [...one, claim.kind] as const),
    );
    const outputs = this.#harness.input(input);
    for (const [name, event, source] of heard) {
      // A push/pull that lists a known leave repeats it, and is no new intent.
      const isListed = source === 'push-pull' && event.type === 'leave-intent';
      if (isListed && this.decided.get(name)?.status === 'left') continue;
      if (event.type === 'dead') this.#tellOrHold(name, event, outputs);
      else if (!this.#hasTombstone(name, event)) this.#tell(name, event);
    }
    for (const output of outputs) this.#hearOfMove(output);
  }

  /** Lets one probe interval pass if there are verdicts. By then they count, whatever the engine has done. */
  verify(): void {
    if (this.#twins.values().every(({ verdict }) => verdict === undefined)) return;
    this.wait(profiles.lan.probeIntervalMs);
    for (const [name, { verdict }] of this.#twins) {
      if (verdict !== undefined) this.#tell(name, verdict);
    }
  }

  /** A claim or an intent that is newer than what the engine knows. */
  newest(kind: Claim['kind'], name: string): Claim {
    const { incarnation = 0, ip = '10.0.0.7' } = this.#harness.member(name) ?? {};
    const time = this.#harness.engine.clocks.memberTime;
    switch (kind) {
      case 'alive':
        return { kind, name, incarnation: incarnation + 1, ip };
      case 'suspect':
        return { kind, name, incarnation };
      case 'dead':
        return { kind, name, incarnation, isOwn: false };
      case 'join':
      case 'leave':
        return { kind, name, time };
      default:
        return kind satisfies never;
    }
  }

  forceLeave(name: string, prune: boolean): void {
    const time = this.#harness.engine.clocks.memberTime;
    const command = { kind: 'force-leave', name, prune } as const;
    this.#harness.command(command);
    this.#tell(name, { type: 'leave-intent', time, prune });
  }

  /** Lets time pass. What it does to a member, the engine's clock says. */
  wait(ms: number): void {
    const until = this.#harness.now + ms;
    while (this.#harness.engine.deadline <= until) {
      this.#harness.now = Math.max(this.#harness.now, this.#harness.engine.deadline);
      for (const output of this.#harness.input({ kind: 'timer' })) this.#hear(output);
      if ((this.#harness.now - startedAt) % reapIntervalMs === 0) this.#dropOldIntents();
    }
    this.#harness.now = until;
  }

  /** Where the engine has each member. */
  get known(): ReadonlyMap<string, Standing> {
    return new Map(
      names.map((name) => {
        const member = this.#harness.member(name);
        const { nodeState: node = 'unknown', incarnation = 0, statusTime = 0 } = member ?? {};
        const isListed = member !== undefined && member.memberState !== 'none';
        const status = isListed ? member.status : 'none';
        const address = node === 'unknown' ? undefined : member?.ip;
        return [name, { status, node, incarnation, address, statusTime }];
      }),
    );
  }

  /** Where the machines are. */
  get decided(): ReadonlyMap<string, Standing> {
    return new Map(
      [...this.#twins].map(([name, { actor }]) => {
        const { value: status, context } = actor.getSnapshot();
        const { node, incarnation, statusTime } = context;
        const address = node === 'unknown' ? undefined : context.address;
        return [name, { status, node, incarnation, address, statusTime }];
      }),
    );
  }

  #tell(name: string, event: LifecycleEvent): void {
    const twin = this.#twins.get(name);
    if (twin === undefined) return;
    const before = twin.actor.getSnapshot();
    twin.actor.send(event);
    const after = twin.actor.getSnapshot();
    if (after.context.node !== 'unknown') twin.lastIncarnation = after.context.incarnation;
    if (!isLive(after.context)) twin.verdict = undefined;
    if (after.context.intent !== before.context.intent) twin.keptSince = this.#harness.now;
    if (after.value !== before.value) this.#onChange(before.value, after.value, event.type);
  }

  #tellOrHold(name: string, dead: Dead, outputs: readonly Output[]): void {
    const twin = this.#twins.get(name);
    if (twin === undefined) return;
    const { context } = twin.actor.getSnapshot();
    const isVerdict =
      dead.isOwn !== true && isLive(context) && dead.incarnation >= context.incarnation;
    // Only a suspect may have been verified already.
    const isVerified =
      context.node === 'suspect' && outputs.some((output) => isFailureOf(name, output));
    if (!isVerdict || isVerified) this.#tell(name, dead);
    else if (dead.incarnation > (twin.verdict?.incarnation ?? -1)) twin.verdict = dead;
  }

  #hasTombstone(name: string, event: LifecycleEvent): boolean {
    const twin = this.#twins.get(name);
    if (event.type !== 'alive' || twin?.actor.getSnapshot().value !== 'left') return false;
    return event.incarnation <= twin.lastIncarnation;
  }

  #eventsOf(claim: Said): readonly (readonly [string, LifecycleEvent])[] {
    switch (claim.kind) {
      case 'alive': {
        const { name, incarnation, ip: address } = claim;
        const isReclaimable = this.#isReclaimable(name);
        return [[name, { type: 'alive', incarnation, address, isReclaimable }]];
      }
      case 'suspect':
        return [[claim.name, { type: 'suspect', incarnation: claim.incarnation }]];
      case 'dead': {
        const { incarnation, isOwn } = claim;
        return [[claim.name, { type: 'dead', incarnation, isOwn }]];
      }
      case 'join':
        return [[claim.name, { type: 'join-intent', time: claim.time }]];
      case 'leave': {
        const { time, prune = false } = claim;
        return [[claim.name, { type: 'leave-intent', time, prune }]];
      }
      case 'push-pull':
        return this.#partsOf(claim).flatMap((part) => this.#eventsOf(part));
      default:
        return claim satisfies never;
    }
  }

  /** What a push/pull says, one by one: its nodes, then who has left, then the intents of the others. */
  #partsOf(claim: Extract<Said, { readonly kind: 'push-pull' }>): readonly Said[] {
    const { entries, left, statusTimes } = claim;
    return [
      ...entries.map(({ name, state, incarnation, ip }): Said => {
        if (state === 'alive') return { kind: 'alive', name, incarnation, ip };
        if (state === 'left') return { kind: 'dead', name, incarnation, isOwn: true };
        // A merge only suspects a member that the other node lists as failed.
        return { kind: 'suspect', name, incarnation };
      }),
      ...left
        .filter((name) => !hasReturned(name, this.#nodeOf(name), entries))
        .map((name): Said => {
          return { kind: 'leave', name, time: (statusTimes.get(name) ?? 0) + 1 };
        }),
      ...[...statusTimes]
        .filter(([name]) => !left.includes(name))
        .map(([name, time]): Said => ({ kind: 'join', name, time })),
    ];
  }

  #nodeOf(name: string) {
    const standing = this.decided.get(name);
    return standing && { state: standing.node, incarnation: standing.incarnation };
  }

  #isReclaimable(name: string): boolean {
    const { deadNodeReclaimMs } = this.#timeouts;
    const goneForMs =
      this.#harness.now - (this.#harness.member(name)?.nodeStateSince ?? this.#harness.now);
    return deadNodeReclaimMs > 0 && goneForMs > deadNodeReclaimMs;
  }

  #hear(output: Output): void {
    if (output.kind !== 'fact') return;
    const { kind, name, cause } = output.fact;
    const isVerdict = kind === 'node-failed' && cause.kind === 'gossip';
    const event = isVerdict ? this.#twins.get(name)?.verdict : eventInTime(output.fact);
    if (event !== undefined) this.#tell(name, event);
    this.#hearOfMove(output);
  }

  /** The engine has found out that the earlier life of a name is over, and takes a claim that it kept. */
  #hearOfMove(output: Output): void {
    if (output.kind !== 'fact' || output.fact.kind !== 'node-joined') return;
    const { name, incarnation, address } = output.fact;
    const known = this.#twins.get(name)?.actor.getSnapshot().context;
    if (known === undefined || isLive(known)) return;
    this.#tell(name, { type: 'alive', incarnation, address: address.ip, isReclaimable: true });
  }

  #dropOldIntents(): void {
    for (const [name, { keptSince }] of this.#twins) {
      if (keptSince < this.#harness.now - this.#timeouts.recentIntentTimeoutMs) {
        this.#tell(name, { type: 'intent-expired' });
      }
    }
  }
}

function isLive({ node }: LifecycleContext): boolean {
  return node === 'alive' || node === 'suspect';
}

function isFailureOf(name: string, output: Output): boolean {
  return output.kind === 'fact' && output.fact.kind === 'node-failed' && output.fact.name === name;
}

/** What the engine did without hearing anything. */
function eventInTime(fact: Fact): LifecycleEvent | undefined {
  const { kind } = fact;
  // A probe of its own was not answered.
  if (kind === 'node-suspected') return { type: 'suspect', incarnation: fact.incarnation };
  if (kind === 'node-failed') return { type: 'suspicion-expired', incarnation: fact.incarnation };
  if (kind === 'node-forgotten') return { type: 'forget' };
  return kind === 'member-reaped' && fact.reason !== 'prune' ? { type: 'reap' } : undefined;
}
