/**
 * Answers a burst of joins in one batch, so that the reply to each new node lists all the other new nodes. Without
 * batching, the first nodes would have to learn of the later nodes by gossip, which takes nearly twice as long.
 */

import { nodeStateNumbers } from '../../model/members/member.ts';
import type { PushPull } from '../../model/messages/message.ts';
import type { EngineScope } from '../scopes.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import { smallClusterNodes } from './final-sync.ts';
import { sendInPackets } from '../gossip/gossip.ts';
import { aliveOf } from '../membership/nodes.ts';
import { answerPushPull, localState, mergeQuietly } from './push-pull.ts';
import type { PushPullRequest } from './push-pull.ts';

/** Maximum time between two consecutive joins of the same burst. */
const gapMs = 50;

/** How long a batch waits for one more join in a small cluster. A large cluster uses `gapMs`. */
const smallGapMs = 20;

/** Up to this many consecutive joins are no burst, and are answered one by one. */
const unbatchedJoinsMax = 4;

/** Maximum time that a join request waits for a batched reply: a quarter of Serf's shortest TCP timeout. */
const waitMsMax = 250;

/** Maximum number of joins in a batch. It is half the number of concurrent streams that a node accepts. */
const batchJoinsMax = 128;

/** Maximum size of the Serf state in a batched join request. A request with a larger state is answered at once. */
const stateBytesMax = 4_096;

/**
 * How long a burst is assumed to continue after a batched reply. The seed has told every member about the new nodes, so
 * gossip about them in this time would only take CPU time from the nodes that are still joining.
 */
export const burstMs = 1_000;

export class JoinBatch {
  readonly #waiting: PushPullRequest[] = [];
  /** The new nodes whose joins were answered one by one. The next batch announces these nodes to the cluster. */
  #unbatched: string[] = [];
  #joinsInBurst = 0;
  #lastJoinAt = -Infinity;
  #answerBy = Infinity;
  #isArmed = false;

  /** Answers a push/pull, either at once or with the next batch. */
  take(ctx: EngineScope, request: PushPullRequest & { readonly isMoreComing?: boolean }): void {
    const { stream, message, from, isMoreComing = false } = request;
    if (ctx.localState !== 'alive' || !isFromNewcomer(ctx, message)) {
      return answerPushPull(ctx, request);
    }
    if (this.#waiting.length === 0) {
      this.#answerBy = ctx.now + Math.min(waitMsMax, ctx.options.streamTimeoutMs / 4);
      if (ctx.now - this.#lastJoinAt >= gapMs) {
        this.#joinsInBurst = 0;
        this.#unbatched = [];
      }
    }
    this.#joinsInBurst += 1;
    this.#lastJoinAt = ctx.now;
    // The state is copied, because the receive buffer is reused.
    const userState = new Uint8Array(message.userState);
    this.#waiting.push({ stream, message: { ...message, userState }, from });
    // The first joins wait for requests that are on their way, because those may turn out to be a burst.
    if (isMoreComing || this.#isBurst) this.#proceed(ctx);
    else this.#answerEach(ctx);
  }

  due(ctx: EngineScope): void {
    this.#isArmed = false;
    if (this.#waiting.length > 0) this.#proceed(ctx);
  }

  get #isBurst(): boolean {
    return this.#joinsInBurst > unbatchedJoinsMax;
  }

  #proceed(ctx: EngineScope): void {
    const isSmall = ctx.roster.size + this.#waiting.length <= smallClusterNodes;
    const dueAt = Math.min(this.#lastJoinAt + (isSmall ? smallGapMs : gapMs), this.#answerBy);
    if (ctx.now >= dueAt || this.#waiting.length === batchJoinsMax) {
      return this.#isBurst ? this.#answerTogether(ctx) : this.#answerEach(ctx);
    }
    if (!this.#isArmed) ctx.deadlines.arm(dueAt, { kind: 'join-batch' });
    this.#isArmed = true;
  }

  #answerEach(ctx: EngineScope): void {
    for (const request of this.#waiting.splice(0)) {
      this.#unbatched.push(...namesIn(request.message));
      answerPushPull(ctx, request);
    }
  }

  #answerTogether(ctx: EngineScope): void {
    const requests = this.#waiting.splice(0);
    for (const { message, from } of requests) mergeQuietly(ctx, message, from);
    const message = localState(ctx, true);
    for (const { stream } of requests) ctx.outputs.push({ kind: 'stream-reply', stream, message });
    const batch = requests.flatMap((request) => namesIn(request.message));
    const unbatched = this.#unbatched.splice(0);
    // A large cluster gets no direct announcements, because they would take too many packets. Its members learn of the
    // new nodes through extra push/pulls.
    if (ctx.roster.size - batch.length > smallClusterNodes) return;
    introduce(ctx, [...unbatched, ...batch], new Set(batch));
  }
}

function namesIn({ nodes }: PushPull): readonly string[] {
  return nodes.map(({ name }) => name);
}

/**
 * Sends the alive messages of the new nodes directly to all members that are not in the batch. Gossip alone would often
 * miss a member: the new nodes already know each other, so they do not forward these messages.
 */
function introduce(
  ctx: EngineScope,
  newcomers: readonly string[],
  batch: ReadonlySet<string>,
): void {
  const alives = newcomers.flatMap((name) => {
    const member = ctx.members.get(name);
    return member?.nodeState === 'alive' ? [ctx.codec.encode(aliveOf(ctx, member))] : [];
  });
  for (const member of ctx.members.values()) {
    if (!isAliveOrSuspect(member) || batch.has(member.name) || ctx.isSelf(member.name)) continue;
    sendInPackets(ctx, member, alives);
  }
}

/**
 * Whether a join request comes from a node that is new to the cluster. Only such requests are batched. A returning node
 * needs its reply at once, to refute suspect and dead messages about its earlier process.
 */
function isFromNewcomer(ctx: EngineScope, { join, nodes, userState }: PushPull): boolean {
  return (
    join &&
    nodes.length === 1 &&
    userState.length <= stateBytesMax &&
    nodes.every(({ name }) => !ctx.members.has(name))
  );
}

/**
 * Whether a join reply is a batched reply from a small cluster. Only a batched reply lists the joining node, because a
 * normal reply is built before the join is merged.
 *
 * A false positive occurs if this node has restarted at its old address and is still listed as alive. This case is
 * harmless, because the cluster already knows all nodes in the reply.
 */
export function isBatchReply(ctx: EngineScope, { nodes }: PushPull): boolean {
  if (ctx.hasMerged || nodes.length > smallClusterNodes) return false;
  const own = nodes.find(({ name }) => ctx.isSelf(name));
  return own?.state === nodeStateNumbers.alive && own.incarnation === ctx.self.incarnation;
}
