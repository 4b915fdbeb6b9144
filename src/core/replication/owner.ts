/**
 * Manages this node's own services. A change takes effect locally at once, and is then published. Changes that come too
 * fast are published in batches. This module also completes the commands that wait for a change to spread. If the
 * cluster remembers a higher epoch for this node, this module raises the epoch.
 */

import { capabilityKey, capabilityOf } from '../../catalogue/capability.ts';
import type { ExceededLimit } from '../../catalogue/catalogue.ts';
import { epochJumpMax } from '../../catalogue/catalogue.ts';
import { epochMax, isAhead } from '../../catalogue/order.ts';
import type { CatalogueVersion } from '../../catalogue/order.ts';
import type { OwnChange } from '../../catalogue/owner-log.ts';
import { TokenBucket } from '../../utils/token-bucket.ts';
import type { ErrorRecord } from '../../model/error.ts';
import { raisingHelps } from '../../model/messages/highest-limits.ts';
import { optionName } from '../../options/option-name.ts';
import type { OptionNaming } from '../../options/option-name.ts';
import { randomInteger } from '../../utils/random.ts';
import { replaceTags } from '../membership/announcements.ts';
import { idRefusal } from './bounds.ts';
import type { CataloguePush } from './push.ts';
import type { CatalogueState } from './state.ts';
import type { Command } from '../input.ts';
import type { CommandResult } from '../output.ts';

/** Maximum number of commands that wait for their service change to spread. */
const putsWaitingMax = 1024;

/** Minimum interval between increases of this node's epoch. Each increase causes a broadcast. */
const raiseEveryMsMin = 1_000;

/**
 * Maximum random amount that is added when this node raises its epoch. The randomness avoids reusing the epoch of an
 * earlier process, which some nodes may still remember.
 */
const raiseSkipMax = 2 ** 20;

export class CatalogueOwner {
  readonly #state: CatalogueState;
  readonly #push: CataloguePush;
  readonly #changeSets: TokenBucket;
  /** Maps each waiting command's id to a catalogue version. The command completes when that version has been sent. */
  readonly #puts = new Map<number, number>();
  /** The last published version of this node's services. Set only while newer changes wait to be published. */
  #unpublishedSince: number | undefined;
  #isPublishArmed = false;
  #raisedAt = -Infinity;

  constructor(state: CatalogueState, push: CataloguePush) {
    const { limits } = state.catalogue;
    this.#state = state;
    this.#push = push;
    this.#changeSets = new TokenBucket(
      { perSecond: limits.changeSetsPerSecondMax, burst: limits.changeSetsBurstMax },
      state.ctx.now,
    );
  }

  put(command: number, request: Extract<Command, { kind: 'put-services' }>): void {
    const error = this.#refusal(request.services);
    if (error !== undefined) return this.#finish(command, { ok: false, error });
    const version = this.#change(request.services);
    this.#publishOrWait();
    if (!request.awaitSpread) return this.#answer(command, version, true);
    this.#puts.set(command, version);
    this.#state.arm(this.#state.ctx.options.broadcastTimeoutMs, 'put-deadline', command);
    return this.consider();
  }

  /** Called by the timer: publishes the pending changes. */
  publishDue(): void {
    this.#isPublishArmed = false;
    this.#publishOrWait();
  }

  /** Completes each command whose change has been fully gossiped. Completes all commands if there are no peers. */
  consider(): void {
    if (this.#puts.size === 0) return;
    const { peers } = this.#state;
    for (const [command, version] of this.#puts) {
      if (peers.size === 0 || !this.#isSpreading(version)) this.#answer(command, version, true);
    }
  }

  /** Completes a command whose change did not spread in time. The change stays in effect and keeps spreading. */
  deadline(command: number): void {
    const version = this.#puts.get(command);
    if (version !== undefined) this.#answer(command, version, false);
  }

  /**
   * Handles a peer's report of this node's catalogue version. A version that is ahead of the local version comes from
   * an earlier process. This node then raises its epoch to override the reported version.
   */
  seen(known: CatalogueVersion): void {
    const state = this.#state;
    const { ctx, catalogue } = state;
    const { head } = catalogue.own;
    if (!isAhead(known, head) || ctx.localState !== 'alive') return;
    if (ctx.now - this.#raisedAt < raiseEveryMsMin) return;
    const skip = randomInteger(ctx.random, raiseSkipMax);
    const epoch = Math.max(known.epoch, head.epoch) + 1 + skip;
    if (epoch > epochMax || known.epoch - head.epoch > epochJumpMax) return ctx.drop('bad-time');
    this.#raisedAt = ctx.now;
    state.epochRaises += 1;
    ctx.note('info', 'the cluster knows a later epoch of this node: counting on from there', {
      seen: known.epoch,
      before: head.epoch,
      epoch,
    });
    catalogue.renew(epoch, ctx.now);
    announceEpoch(state);
    const { version } = catalogue.own.head;
    for (const command of this.#puts.keys()) this.#puts.set(command, version);
    this.spreadAll();
  }

  /** Publishes the complete state of this node's services. */
  spreadAll(): void {
    const { catalogue, pendingPushes, ctx } = this.#state;
    pendingPushes.drop(ctx.options.name);
    this.#unpublishedSince = undefined;
    if (catalogue.own.head.version > 0) this.#push.spread(ctx.options.name, 0);
    this.#state.changed(ctx.options.name);
  }

  #refusal(changes: readonly OwnChange[]): ErrorRecord | undefined {
    if (this.#puts.size >= putsWaitingMax) return tooManyWait();
    for (const { id } of changes) {
      const error = idRefusal(this.#state.ctx, id);
      if (error !== undefined) return error;
    }
    const latest = new Map(changes.map((change) => [change.id, change]));
    const passed = this.#state.catalogue.exceededLimit(latest.values());
    return passed === undefined ? undefined : limitError(passed, this.#state.ctx.options);
  }

  /** Applies changes to this node's own services. Returns the new version number of the services. */
  #change(changes: readonly OwnChange[]): number {
    const { ctx, catalogue } = this.#state;
    const from = catalogue.own.head.version;
    catalogue.change(changes, { time: ctx.eventClock.time, now: ctx.now });
    const { version } = catalogue.own.head;
    if (version > from) {
      this.#unpublishedSince ??= from;
      this.#state.changed(ctx.options.name);
    }
    return version;
  }

  #publishOrWait(): void {
    const from = this.#unpublishedSince;
    if (this.#isPublishArmed || from === undefined) return;
    const { ctx } = this.#state;
    const waitMs = this.#changeSets.waitMs(1, ctx.now);
    if (waitMs > 0) {
      this.#isPublishArmed = true;
      // Rounds up, because the driver's clock might count only whole milliseconds.
      return this.#state.arm(Math.ceil(waitMs), 'publish');
    }
    this.#changeSets.spend(1, ctx.now);
    this.#unpublishedSince = undefined;
    return this.#push.spread(ctx.options.name, from);
  }

  /** Whether any change up to `version` is still unpublished or is still being sent. */
  #isSpreading(version: number): boolean {
    const { ctx, pendingPushes } = this.#state;
    const isUnpublished = this.#unpublishedSince !== undefined && this.#unpublishedSince < version;
    return isUnpublished || pendingPushes.isSpreading(ctx.options.name, version);
  }

  #answer(command: number, version: number, complete: boolean): void {
    this.#puts.delete(command);
    this.#finish(command, { ok: true, value: { kind: 'put-services', version, complete } });
  }

  #finish(id: number, result: CommandResult): void {
    this.#state.ctx.outputs.push({ kind: 'answered', id, result });
  }
}

/** Writes the catalogue's epoch into this node's tags, unless the tags already have this epoch. */
export function announceEpoch(state: CatalogueState): ErrorRecord | undefined {
  const { ctx, catalogue } = state;
  const capability = capabilityOf(catalogue.own.head.epoch);
  if (ctx.tags.get(capabilityKey) !== capability) {
    const error = replaceTags(ctx, new Map([...ctx.tags, [capabilityKey, capability]]));
    if (error !== undefined) return error;
  }
  ctx.capability = capability;
  return undefined;
}

function limitError({ limit, value, max }: ExceededLimit, naming: OptionNaming): ErrorRecord {
  const raise = raisingHelps(limit, value) ? ', or raise the limit on every node' : '';
  return {
    code: 'ERR_SERVICE_LIMIT',
    message: `${optionName(limit, naming)} would be exceeded: ${value} of at most ${max}; register less${raise}`,
    details: { limit, value, max },
  };
}

function tooManyWait(): ErrorRecord {
  return {
    code: 'ERR_OVERLOAD',
    message: `${putsWaitingMax} changes wait already: await some of them first`,
    details: { limit: 'putsWaitingMax', max: putsWaitingMax },
  };
}
