/**
 * The one procedure by which the failure detector asks whether a node is there. It follows a _plan_: a sequence of
 * steps, each of which pings by some routes, and then waits. An ack by any route ends the probe at once. The plan of
 * a caller may be a generator, which decides each step when its time has come.
 */

import { sameAddress, unmapIp } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { ProbeReport } from '../../model/members/fact.ts';
import type { Member } from '../../model/members/member.ts';
import type { Ack } from '../../model/messages/message.ts';
import { publicTime } from '../../utils/public-time.ts';
import { sample } from '../../utils/random.ts';
import { sendMessages, sendParts, sendWithBroadcasts } from '../gossip/gossip.ts';
import type { ExchangeFailure } from '../input.ts';
import type { DetectionScope, ProbeScope } from '../scopes.ts';
import type { PingHandlers, PingPurpose } from './pending-pings.ts';
import { addressOf, indirectPingFor, pingFor, pingOverTcp } from './pings.ts';
import type { Target } from './pings.ts';

/** The minimum memberlist protocol versions for pings over TCP, and for nacks. */
const streamPingProtocol = 3;
const nackProtocol = 4;

/** `refused` and `silent` both mean that the plan has ended without an ack. With `refused`, a connection was refused. */
export type Outcome = 'acked' | 'refused' | 'silent';

export interface Routes {
  /** Where to ping, in place of the probe's target. */
  readonly to?: Target;
  /** Pings by UDP. A function sends the encoded ping itself, so that it can add other messages to the packet. */
  readonly udp?: boolean | ((ping: Uint8Array) => void);
  /** Pings through `indirectChecks` of these members. */
  readonly relays?: readonly string[];
  /** Pings by TCP, with this timeout. */
  readonly tcpTimeoutMs?: number;
}

interface Step extends Routes {
  /** The time until the next step. Without it, the step has no timer. */
  readonly waitMs?: number;
  /** Begins the next step early: when a connection is refused, or when it fails for any reason. */
  readonly endsOn?: 'refusal' | 'failure';
}

export type Plan = Iterable<Step, void>;

interface Relay {
  readonly name: string;
  readonly address: Address;
  readonly sendsNacks: boolean;
  /** Whether the relay has said that it got no ack either. */
  nacked: boolean;
}

export class Probe implements PingHandlers {
  /** All pings of a probe have this sequence number, so that a late ack still counts. */
  readonly sequence: number;
  readonly startedAt: number;
  readonly relays: Relay[] = [];
  ack: { readonly payload: Ack['payload']; readonly by: 'packet' | 'stream' } | undefined;
  refusals = 0;
  /** Why the latest connection has failed. */
  failure: ExchangeFailure['reason'] | undefined;
  /** The id of the latest ping by TCP. */
  exchange: number | undefined;
  stepEndsAt = Infinity;

  readonly #ctx: ProbeScope;
  readonly #purpose: PingPurpose;
  readonly #target: Member | Target;
  #steps: Iterator<Step, void> | undefined;
  #endsOn: Step['endsOn'];
  #done: ((outcome: Outcome) => void) | undefined;

  constructor(ctx: ProbeScope, purpose: PingPurpose, target: Member | Target) {
    this.#ctx = ctx;
    this.#purpose = purpose;
    this.#target = target;
    this.sequence = ctx.pings.open(purpose, this);
    this.startedAt = ctx.now;
  }

  /** Takes the first step of the plan. Calls `done` once, unless the probe is cancelled first. */
  run(plan: Plan, done: (outcome: Outcome) => void): void {
    this.#steps = plan[Symbol.iterator]();
    this.#done = done;
    this.#nextStep();
  }

  /** Pings now, and leaves the plan as it is. */
  send({ to = this.#target, udp = false, relays, tcpTimeoutMs }: Routes): void {
    const ctx = this.#ctx;
    const ping = pingFor(ctx, to, this.sequence);
    if (udp === true) sendAlone(ctx, to, ctx.codec.encode(ping));
    else if (udp !== false) udp(ctx.codec.encode(ping));
    if (relays !== undefined) this.#askRelays(to, relays);
    if (tcpTimeoutMs !== undefined) this.exchange = pingOverTcp(ctx, to, ping, tcpTimeoutMs);
  }

  cancel(): void {
    this.#done = undefined;
    this.#ctx.pings.close(this.sequence);
    if (this.exchange !== undefined) this.#ctx.exchanges.close(this.exchange);
  }

  acked({ payload }: Ack, by: 'packet' | 'stream'): void {
    this.ack = { payload, by };
    this.#end('acked');
  }

  nacked(from: Address): void {
    const relay = this.relays.find(
      ({ address, nacked }) =>
        !nacked && sameAddress({ ip: unmapIp(address.ip), port: address.port }, from),
    );
    if (relay !== undefined) relay.nacked = true;
  }

  /** Only a refused connection suggests that no process listens at the address. */
  failed({ reason }: ExchangeFailure): void {
    this.failure = reason;
    const isRefusal = reason === 'refused';
    if (isRefusal) this.refusals += 1;
    if (this.#endsOn === 'failure' || (this.#endsOn === 'refusal' && isRefusal)) this.#nextStep();
  }

  due(): void {
    // The timer of a step that has ended early still fires.
    if (this.#ctx.now >= this.stepEndsAt) this.#nextStep();
  }

  #nextStep(): void {
    const step = this.#steps?.next().value;
    if (step === undefined) return this.#end(this.refusals > 0 ? 'refused' : 'silent');
    const { waitMs = Infinity, endsOn } = step;
    this.#endsOn = endsOn;
    this.stepEndsAt = this.#ctx.now + waitMs;
    this.send(step);
    if (waitMs === Infinity) return;
    this.#ctx.arm(waitMs, { kind: 'ping', sequence: this.sequence, purpose: this.#purpose });
  }

  #end(outcome: Outcome): void {
    const done = this.#done;
    this.cancel();
    done?.(outcome);
  }

  #askRelays(target: Target, candidates: readonly string[]): void {
    const ctx = this.#ctx;
    const { sequence } = this;
    const names = sample(candidates, ctx.options.indirectChecks, ctx.random, (name) => {
      const isOther = name !== target.name && !ctx.isSelf(name);
      return isOther && ctx.members.get(name)?.nodeState === 'alive';
    });
    for (const name of names) {
      const relay = ctx.members.get(name) as Member;
      const sendsNacks = relay.versions.protocolMax >= nackProtocol;
      this.relays.push({ name, address: addressOf(relay), sendsNacks, nacked: false });
      const request = indirectPingFor(ctx, target, { sequence, nack: sendsNacks });
      sendWithBroadcasts(ctx, relay, ctx.codec.encode(request));
    }
  }
}

/** No gossip goes with the ping, because the target might be gone. Only a member's versions allow a checksum. */
function sendAlone(ctx: ProbeScope, to: Member | Target, ping: Uint8Array): void {
  if ('versions' in to) sendMessages(ctx, to, [ping]);
  else sendParts(ctx, to, [ping], false);
}

/** SWIM's routes for a member whose direct ack is overdue: through relays, and by TCP if both ends allow that. */
export function indirectRoutes(
  ctx: DetectionScope,
  target: Member,
  timeoutMs: number,
  relays: readonly string[] = ctx.roster.names,
): Routes {
  const mayDial = ctx.options.streamProbes && target.versions.protocolMax >= streamPingProtocol;
  return mayDial ? { relays, tcpTimeoutMs: Math.max(1, timeoutMs) } : { relays };
}

/** Describes a probe that has got no ack, as the cause of a suspicion. */
export function reportOf(ctx: DetectionScope, probe: Probe): ProbeReport {
  return {
    sequence: probe.sequence,
    startedAt: publicTime(probe.startedAt),
    timeoutMs: ctx.now - probe.startedAt,
    relays: probe.relays.map(({ name, nacked }) => ({ name, outcome: nacked ? 'nack' : 'silent' })),
    stream: probe.exchange === undefined ? 'not-tried' : 'failed',
    awareness: ctx.awareness.score,
  };
}
