/**
 * Answers a burst of joins together, so that each newcomer finds all the others in its reply. Otherwise the early
 * newcomers learn of the later ones by gossip and further push/pulls, which takes nearly twice as long.
 */

import type { Address } from '../model/address.ts';
import { nodeStateNumbers } from '../model/member.ts';
import type { PushPull } from '../model/message.ts';
import type { Context } from './context.ts';
import { isLive } from './context.ts';
import { smallClusterNodes } from './final-sync.ts';
import { sendInPackets } from './gossip.ts';
import { aliveOf } from './nodes.ts';
import { localState, mergeQuietly } from './push-pull.ts';

/** Joins belong to one burst while they are less than this far apart. */
const gapMs = 50;

/** A small cluster waits less long for the next join, because a second batch costs it little. */
const smallGapMs = 20;

/** The first joins of a burst are answered at once, so that a small cluster never waits. */
const promptJoins = 4;

/** A quarter of the shortest stream timeout of Serf's profiles. */
const waitMsMax = 250;

/** Half of the streams that a node accepts at once. */
const batchJoinsMax = 128;

/** A request with a larger Serf state is answered at once instead of being kept. */
const stateBytesMax = 4_096;

/** A node that has joined in a burst delays its join intent for this long. */
export const burstMs = 1_000;

interface JoinRequest {
  readonly stream: number;
  readonly message: PushPull;
  readonly from: Address;
}

export class JoinBatch {
  readonly #waiting: JoinRequest[] = [];
  /** The newcomers of this burst that were answered at once. The next batch announces them to the other members. */
  #prompt: string[] = [];
  #joinsInBurst = 0;
  #lastJoinAt = -Infinity;
  #answerBy = Infinity;
  #isArmed = false;

  /** Returns whether the request has become part of a batch. If not, the caller answers it. */
  add(ctx: Context, { stream, message, from }: JoinRequest): boolean {
    if (ctx.localState !== 'alive' || !isFromNewcomer(ctx, message)) return false;
    this.#joinsInBurst = ctx.now - this.#lastJoinAt < gapMs ? this.#joinsInBurst + 1 : 1;
    this.#lastJoinAt = ctx.now;
    if (this.#joinsInBurst === 1) this.#prompt = [];
    if (this.#waiting.length === 0) {
      if (this.#joinsInBurst <= promptJoins) {
        this.#prompt.push(...namesIn(message));
        return false;
      }
      this.#answerBy = ctx.now + Math.min(waitMsMax, ctx.options.streamTimeoutMs / 4);
    }
    // The state is copied, because the receive buffer is reused.
    const userState = new Uint8Array(message.userState);
    this.#waiting.push({ stream, message: { ...message, userState }, from });
    this.#proceed(ctx);
    return true;
  }

  /** Called when the timer fires. */
  due(ctx: Context): void {
    this.#isArmed = false;
    if (this.#waiting.length > 0) this.#proceed(ctx);
  }

  #proceed(ctx: Context): void {
    const isSmall = ctx.roster.size + this.#waiting.length <= smallClusterNodes;
    const dueAt = Math.min(this.#lastJoinAt + (isSmall ? smallGapMs : gapMs), this.#answerBy);
    if (ctx.now >= dueAt || this.#waiting.length === batchJoinsMax) return this.#answer(ctx);
    if (!this.#isArmed) ctx.deadlines.arm(dueAt, { kind: 'join-batch' });
    this.#isArmed = true;
  }

  #answer(ctx: Context): void {
    const requests = this.#waiting.splice(0);
    for (const { message, from } of requests) mergeQuietly(ctx, message, from);
    const message = localState(ctx, true);
    for (const { stream } of requests) ctx.outputs.push({ kind: 'stream-reply', stream, message });
    const batch = requests.flatMap((request) => namesIn(request.message));
    const prompt = this.#prompt.splice(0);
    // Introductions to a large cluster would take too many packets; its members make extra push/pulls.
    if (ctx.roster.size - batch.length > smallClusterNodes) return;
    introduce(ctx, [...prompt, ...batch], new Set(batch));
  }
}

function namesIn({ nodes }: PushPull): readonly string[] {
  return nodes.map(({ name }) => name);
}

/**
 * Sends the newcomers' alive messages to the members outside the batch. The nodes in the batch know the newcomers
 * already and do not forward these messages, so gossip alone would often miss a member.
 */
function introduce(ctx: Context, newcomers: readonly string[], batch: ReadonlySet<string>): void {
  const alives = newcomers.flatMap((name) => {
    const member = ctx.members.get(name);
    return member?.nodeState === 'alive' ? [ctx.codec.encode(aliveOf(ctx, member))] : [];
  });
  for (const member of ctx.members.values()) {
    if (!isLive(member) || batch.has(member.name) || ctx.isSelf(member.name)) continue;
    sendInPackets(ctx, member, alives);
  }
}

/**
 * A returning node is no newcomer. It is answered at once, so that it can refute accusations against its earlier
 * process.
 */
function isFromNewcomer(ctx: Context, { join, nodes, userState }: PushPull): boolean {
  return (
    join &&
    nodes.length === 1 &&
    userState.length <= stateBytesMax &&
    nodes.every(({ name }) => !ctx.members.has(name))
  );
}

/**
 * Whether this node has just joined a small cluster and was answered in a batch. Only such a reply lists the newcomer,
 * because other replies are made before the request is merged.
 *
 * A process that restarts unnoticed at its old address also gets `true`. That is harmless, because the cluster knows
 * all nodes of the reply already.
 */
export function isBatchReply(ctx: Context, { nodes }: PushPull): boolean {
  if (ctx.hasMerged || nodes.length > smallClusterNodes) return false;
  const own = nodes.find(({ name }) => ctx.isSelf(name));
  return own?.state === nodeStateNumbers.alive && own.incarnation === ctx.self.incarnation;
}
