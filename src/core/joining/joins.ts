/** Joins a cluster, by a push/pull with each address that the user gave. */

import type { Address } from '../../model/addresses/address.ts';
import { formatAddress, ipFromBytes, sameAddress } from '../../model/addresses/address.ts';
import { nodeStateNumbers } from '../../model/members/member.ts';
import type { NodeEntry, PushPull, StreamMessage } from '../../model/messages/message.ts';
import type { EngineScope, Writes } from '../scopes.ts';
import type { Command, ExchangeFailure, JoinTarget } from '../input.ts';
import { burstMs, isBatchReply } from './join-batch.ts';
import { broadcastJoinIntent } from '../membership/members.ts';
import { checkAddress } from '../detection/address-checks.ts';
import { joinConcurrencyMax, widenAfterMs } from './join-pace.ts';
import type { JoinFailure } from '../output.ts';
import { mergeState, startPushPull, startPushPullByName } from './push-pull.ts';
import { handleDeferredEvents } from '../messaging/user-events.ts';

/** Initial number of targets that a join dials concurrently. The number keeps doubling until a target answers. */
const joinConcurrencyMin = 8;

interface Join {
  readonly waiting: JoinTarget[];
  readonly joined: JoinTarget[];
  readonly failures: JoinFailure[];
  readonly ignoreOld: boolean;
  readonly isByName: boolean;
  readonly startedAt: number;
  concurrency: number;
  running: number;
}

/** Minimum and maximum delay before retrying a join. A join is retried while an old process holds this node's name. */
const againMsMin = 100;
const againMsMax = 1_000;

/**
 * Delay before a join is retried, in ms per node in the cluster. A large cluster needs a longer delay for two reasons.
 * First, each retry transfers the whole member list. Second, a retry succeeds only after the cluster has declared this
 * node's old process failed. A large cluster takes longer to detect that failure.
 */
const againMsPerNode = 3;

export class Joins {
  readonly #running = new Map<number, Join>();

  start(ctx: EngineScope, command: number, request: Extract<Command, { kind: 'join' }>): void {
    const join = {
      waiting: request.targets.toReversed(),
      joined: [],
      failures: [],
      ignoreOld: request.ignoreOld,
      isByName: request.isByName === true,
      startedAt: ctx.now,
      concurrency: joinConcurrencyMin,
      running: 0,
    };
    if (join.ignoreOld) ctx.deferredEvents.joinStarted();
    this.#running.set(command, join);
    this.#proceed(ctx, command, join);
    if (join.waiting.length > 0) ctx.arm(widenAfterMs(ctx.options), { kind: 'join-more', command });
  }

  /** Doubles the number of targets that are dialled concurrently, so that unreachable targets do not delay the join. */
  widen(ctx: EngineScope, command: number): void {
    const join = this.#running.get(command);
    if (join === undefined || join.joined.length > 0 || join.waiting.length === 0) return;
    if (join.concurrency >= joinConcurrencyMax) return;
    join.concurrency *= 2;
    this.#proceed(ctx, command, join);
    ctx.arm(widenAfterMs(ctx.options), { kind: 'join-more', command });
  }

  /** Handles the reply of a join target. */
  replied(
    ctx: EngineScope & Writes<'burstEndsAt'>,
    join: { readonly command: number; readonly target: JoinTarget },
    message: StreamMessage,
  ): void {
    const running = this.#running.get(join.command);
    if (running === undefined) return;
    if (message.kind !== 'push-pull') return this.failed(ctx, join, unexpectedReply(message));
    const holder = nameHolder(ctx, message);
    if (holder !== undefined)
      return this.#handleNameHolder(ctx, join, holder, message.nodes.length);
    const failure = emptyStateFailure(ctx, message, join.target);
    if (failure !== undefined) return this.failed(ctx, join, failure);
    if (isBatchReply(ctx, message)) {
      ctx.burstEndsAt = ctx.now + burstMs;
      // The seed has announced this node already.
      ctx.broadcasts.nodes.cancel(ctx.options.name);
    }
    const oldEvents = running.ignoreOld ? 'ignore' : 'deliver';
    mergeState(ctx, message, join.target, { oldEvents, isEntering: true }, (refusal) => {
      if (refusal !== undefined) return this.failed(ctx, join, refusal);
      running.joined.push(join.target);
      return this.#ended(ctx, join.command);
    });
  }

  /** Records that a target could not be reached, or that this node refused the target's reply. */
  failed(
    ctx: EngineScope,
    join: { readonly command: number; readonly target: JoinTarget },
    failure: ExchangeFailure,
  ): void {
    this.#running.get(join.command)?.failures.push({ ...failure, target: join.target });
    this.#ended(ctx, join.command);
  }

  /**
   * Broadcasts the join intent. The broadcast is delayed during a burst of joins. The delay leaves more room in the
   * packets for alive messages, which are more urgent.
   */
  announce(ctx: EngineScope): void {
    if (ctx.localState !== 'alive') return;
    if (ctx.now < ctx.burstEndsAt) ctx.deadlines.arm(ctx.burstEndsAt, { kind: 'join-intent' });
    else broadcastJoinIntent(ctx);
  }

  /** Sends the join request to `join.target` again. */
  again(ctx: EngineScope, join: { readonly command: number; readonly target: JoinTarget }): void {
    const { command, target } = join;
    if (this.#running.has(command)) startPushPull(ctx, target, { kind: 'join', command, target });
  }

  /**
   * Called when the cluster already has a member with this node's name. The join fails if that member answers a ping.
   * Otherwise the member is probably an earlier process of this node. The cluster will soon declare that process dead,
   * so the join is retried.
   */
  #handleNameHolder(
    ctx: EngineScope,
    join: { readonly command: number; readonly target: JoinTarget },
    holder: Address,
    nodes: number,
  ): void {
    const { name, advertise, streamTimeoutMs } = ctx.options;
    const taken = (text: string): void => {
      const own = `this node is at ${formatAddress(advertise)}`;
      this.failed(ctx, join, { reason: 'name-taken', text: `${text}, and ${own}` });
    };
    const isChecking = checkAddress(ctx, { name, ...holder }, (outcome) => {
      const running = this.#running.get(join.command);
      if (running === undefined) return;
      const at = formatAddress(holder);
      if (outcome === 'acked') return taken(`the name ${name} belongs to a live member at ${at}`);
      const waitedMs = ctx.now - running.startedAt;
      if (waitedMs < streamTimeoutMs) {
        const bySizeMs =
          outcome === 'silent' ? Math.min(nodes * againMsPerNode, streamTimeoutMs - waitedMs) : 0;
        const delayMs = Math.max(Math.min(waitedMs, againMsMax), againMsMin, bySizeMs);
        const { command, target } = join;
        return ctx.arm(delayMs, { kind: 'join-again', command, target });
      }
      return taken(
        `the name ${name} is still known to belong to a member at ${at}, which does not answer`,
      );
    });
    if (!isChecking) taken(`the name ${name} belongs to a member at ${formatAddress(holder)}`);
  }

  #ended(ctx: EngineScope, command: number): void {
    const join = this.#running.get(command);
    if (join === undefined) return;
    join.running -= 1;
    this.#proceed(ctx, command, join);
  }

  #proceed(ctx: EngineScope, command: number, join: Join): void {
    while (join.running < join.concurrency) {
      const target = join.waiting.pop();
      if (target === undefined) break;
      join.running += 1;
      const { name } = target;
      const purpose = { kind: 'join', command, target } as const;
      if (join.isByName && name !== undefined)
        startPushPullByName(ctx, { ...target, name }, purpose);
      else startPushPull(ctx, target, purpose);
    }
    if (join.running > 0) return;
    this.#running.delete(command);
    if (join.ignoreOld) handleDeferredEvents(ctx, ctx.deferredEvents.joinEnded());
    if (join.joined.length > 0) this.announce(ctx);
    const { joined, failures } = join;
    const value = { kind: 'join', joined, failures } as const;
    ctx.outputs.push({ kind: 'answered', id: command, result: { ok: true, value } });
  }
}

/**
 * Returns a join failure if the remote state lists no live node other than this node. Either the target has left its
 * cluster, or this node has dialled itself, for example through a load balancer or a translated address.
 */
function emptyStateFailure(
  ctx: EngineScope,
  { nodes }: PushPull,
  target: Address,
): ExchangeFailure | undefined {
  const others = nodes.filter(({ name }) => !ctx.isSelf(name));
  if (others.some(({ state }) => state <= nodeStateNumbers.suspect)) return undefined;
  const isTarget = ({ address, port }: NodeEntry): boolean =>
    port === target.port && ipFromBytes(address) === target.ip;
  return others.length === nodes.length || others.some(isTarget)
    ? { reason: 'left', text: 'it has left its cluster, and knows no other live member' }
    : { reason: 'itself', text: 'this node itself answered' };
}

/** The error for a join target that has replied with the wrong kind of message. */
export function unexpectedReply(message: StreamMessage): ExchangeFailure {
  return message.kind === 'error'
    ? { reason: 'remote-error', text: message.text }
    : { reason: 'unreadable', text: `answered a push/pull with ${message.kind}` };
}

/**
 * Returns the address of another live member that has this node's name, if the remote state lists such a member.
 * This node must not merge that state, because the name conflict would spread. A later vote might not resolve the
 * conflict: in a two-node cluster, nobody can vote.
 */
function nameHolder(ctx: EngineScope, remote: PushPull): Address | undefined {
  const entry = remote.nodes.find(({ name }) => ctx.isSelf(name));
  if (entry === undefined || entry.state > nodeStateNumbers.suspect) return undefined;
  const ip = ipFromBytes(entry.address);
  if (ip === undefined) return undefined;
  const holder = { ip, port: entry.port };
  return sameAddress(holder, ctx.options.advertise) ? undefined : holder;
}
