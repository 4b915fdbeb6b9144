/** The running service catalogue. It dispatches messages, timers and membership changes to its components. */

import { capableEpoch } from '../../catalogue/capability.ts';
import { resumeVersionSkip } from '../../catalogue/order.ts';
import type { CatalogueVersion } from '../../catalogue/order.ts';
import type { CatalogueStart } from '../../catalogue/settings.ts';
import type { CatalogueStats, CatalogueView } from '../../catalogue/view.ts';
import type { Address } from '../../model/addresses/address.ts';
import type {
  CatalogueMessage,
  OwnerDelta,
  OwnerHead,
} from '../../model/messages/catalogue-message.ts';
import type { ErrorRecord } from '../../model/error.ts';
import type { Fact } from '../../model/members/fact.ts';
import { isLongGone } from '../../model/members/long-gone.ts';
import type { StreamMessage } from '../../model/messages/message.ts';
import { optionName } from '../../options/option-name.ts';
import { CatalogueCatchUp } from './catch-up.ts';
import { CatalogueDigests } from './digests.ts';
import { carriedLimits, epochOfMember, openingRefusal } from './bounds.ts';
import { announceEpoch, CatalogueOwner } from './owner.ts';
import { answerToPull } from './pull-answer.ts';
import { CataloguePulls } from './pulls.ts';
import { CataloguePush } from './push.ts';
import { CatalogueState } from './state.ts';
import { StreamFallback } from './stream-fallback.ts';
import type { CatalogueScope } from '../scopes.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import type { Timer } from '../timer.ts';

/** Interval at which old tombstones are removed, and members that are long gone leave the digest. */
const collectEveryMs = 60_000;

/** Minimum interval between two notices that tell a restarted member to raise its epoch. */
const notifyEveryMsMin = 100;

export class OpenCatalogue implements CatalogueView {
  readonly owner: CatalogueOwner;
  readonly catchUp: CatalogueCatchUp;
  readonly #state: CatalogueState;
  readonly #push: CataloguePush;
  readonly #pulls: CataloguePulls;
  readonly #digests: CatalogueDigests;
  readonly #streamFallback: StreamFallback;
  #notifiedAt = -Infinity;

  constructor(ctx: CatalogueScope, start: CatalogueStart) {
    this.#state = new CatalogueState(ctx, {
      ...start,
      epoch: epochOf(ctx, start),
      limits: carriedLimits(start.limits),
    });
    this.#push = new CataloguePush(this.#state);
    this.#pulls = new CataloguePulls(this.#state);
    this.#digests = new CatalogueDigests(this.#state, this.#pulls);
    this.#streamFallback = new StreamFallback(this.#state, this.#pulls);
    this.owner = new CatalogueOwner(this.#state, this.#push);
    this.catchUp = new CatalogueCatchUp(this.#state, this.#pulls);
  }

  get self(): OwnerHead {
    return this.#state.catalogue.own.head;
  }

  heads(): Iterable<OwnerHead> {
    return this.#state.catalogue.heads();
  }

  head(owner: string): OwnerHead | undefined {
    return this.#state.catalogue.head(owner);
  }

  since(owner: string, known: CatalogueVersion | undefined): OwnerDelta | undefined {
    return this.#state.catalogue.since(owner, known);
  }

  stats(): CatalogueStats {
    const { catalogue, peers, packetsSent, packetBytesSent } = this.#state;
    const { pulls, digests, epochRaises, gaps } = this.#state;
    const { bytes, refused } = catalogue;
    let [owners, services, tombstones] = [0, 0, 0];
    for (const log of catalogue.logs.values()) {
      owners += Number(log.head.version > 0);
      services += log.size.services;
      tombstones += log.tombstones;
    }
    return {
      owners,
      services,
      bytes,
      tombstones,
      peers: peers.size,
      packetsSent,
      packetBytesSent,
      pulls,
      digests,
      epochRaises,
      gaps,
      refused,
    };
  }

  /** Announces the catalogue in this node's tags, restores any saved state and starts the timers. Returns any error. */
  begin(resume: readonly OwnerDelta[] | undefined): ErrorRecord | undefined {
    const state = this.#state;
    const { ctx } = state;
    const error = openingRefusal(ctx, this.self) ?? announceEpoch(state);
    if (error !== undefined) return error;
    ctx.onFact = (fact) => this.#fact(fact);
    for (const name of ctx.members.keys()) this.#refresh(name);
    if (resume !== undefined) this.#restore(resume);
    this.#push.start();
    this.#digests.start();
    state.arm(collectEveryMs, 'collect');
    this.#pulls.consider();
    return undefined;
  }

  /** Handles a catalogue message, except for requests that need a reply over TCP. */
  receive(message: CatalogueMessage, from: Address): void {
    const state = this.#state;
    const peer = state.peers.at(from);
    if (peer !== undefined) this.#streamFallback.received(peer);
    switch (message.kind) {
      case 'catalogue-deltas': {
        for (const delta of message.deltas) this.#take(delta, { peer, shouldForward: true });
        return;
      }
      case 'catalogue-digest':
        return this.#digests.received(message, from);
      case 'catalogue-notice':
        this.#checkHeads(message.heads);
        return this.#digests.noticed(message, from);
      case 'catalogue-pull':
      case 'check-outputs-request':
      case 'check-outputs-reply':
        return state.ctx.drop('unknown-type');
      default:
        return message satisfies never;
    }
  }

  /** Answers a request for catalogue data. Also fetches any newer versions that the request mentions. */
  answer(stream: number, pull: Extract<CatalogueMessage, { kind: 'catalogue-pull' }>): void {
    const state = this.#state;
    const payload = state.encode(answerToPull(state, pull, (name) => this.catchUp.isKnown(name)));
    state.ctx.outputs.push({ kind: 'stream-reply', stream, message: { kind: 'user', payload } });
    this.#checkHeads(pull.heads);
    for (const head of pull.heads) this.#pulls.want(head, undefined);
  }

  pulled(peer: string, message: StreamMessage): void {
    const answer = this.#pulls.replied(peer, message);
    if (answer === undefined) return this.notPulled(peer);
    const { deltas, asked, unsure = [], shouldForward } = answer;
    for (const delta of deltas) this.#take(delta, { peer, shouldForward });
    if (asked !== undefined) this.catchUp.answered(peer, { asked, unsure });
    this.#pulls.proceed();
    return this.catchUp.proceed();
  }

  notPulled(peer: string): void {
    this.#pulls.failed(peer);
    this.catchUp.failed(peer);
    this.#pulls.proceed();
  }

  fire({ task, put }: Extract<Timer, { kind: 'catalogue' }>): void {
    const state = this.#state;
    if (task === 'catch-up') return this.catchUp.due();
    if (task === 'put-deadline') return put === undefined ? undefined : this.owner.deadline(put);
    // A node that has left the cluster still answers requests, but sends nothing else.
    if (state.ctx.localState === 'left') return undefined;
    switch (task) {
      case 'push':
        return this.#push.tick();
      case 'first-push':
        return this.#push.firstPush();
      case 'digest':
        this.#streamFallback.tick();
        return this.#digests.tick();
      case 'early-digest':
        return this.#digests.compareWithReturned();
      case 'pull':
        return this.#pulls.due();
      case 'publish':
        return this.owner.publishDue();
      case 'collect':
        state.arm(collectEveryMs, 'collect');
        state.catalogue.collect(state.ctx.now);
        for (const { owner } of state.catalogue.currentHeads()) this.#noteAge(owner);
        for (const head of state.catalogue.refillable()) this.#pulls.refill(head);
        return undefined;
      default:
        return task satisfies never;
    }
  }

  #take(
    delta: OwnerDelta,
    source: { readonly peer: string | undefined; readonly shouldForward: boolean },
  ): void {
    const state = this.#state;
    const { ctx, catalogue } = state;
    const { owner, epoch, to } = delta;
    if (ctx.isSelf(owner)) return this.owner.seen({ epoch, version: to });
    const before = catalogue.head(owner);
    const taking = catalogue.take(delta, ctx.now);
    if (taking === 'gap') {
      state.gaps += 1;
      return this.#pulls.want({ owner, epoch, version: to }, source.peer);
    }
    if (taking === 'old') return this.#notifyOwner({ owner, epoch, version: to });
    if (taking === 'taken' || taking === 'refused') this.#warnOfLeftOut(owner);
    if (taking !== 'taken') return undefined;
    state.changed(owner);
    this.catchUp.settled(owner);
    const isSameEpoch = before?.epoch === epoch;
    if (!isSameEpoch) state.pendingPushes.drop(owner);
    if (source.shouldForward) this.#push.spread(owner, isSameEpoch ? before.version : 0);
    return undefined;
  }

  /** Warns that this node has skipped some services of `owner`, because they exceed this node's size limits. */
  #warnOfLeftOut(owner: string): void {
    const { ctx, catalogue } = this.#state;
    const services = catalogue.logs.get(owner)?.leftOut ?? 0;
    if (services === 0) return;
    const names = [
      'recordBytesMax',
      'servicesPerNodeMax',
      'nodeBytesMax',
      'catalogueBytesMax',
    ] as const;
    const text =
      'some services of a member are not kept here, because they exceed a limit of the registry: raise it on all nodes';
    const limits = Object.fromEntries(
      names.map((name) => [optionName(name, ctx.options), catalogue.limits[name]]),
    );
    ctx.noteThrottled('warn', text, { name: owner, services, limits }, owner);
  }

  #checkHeads(heads: readonly OwnerHead[]): void {
    for (const head of heads) {
      if (this.#state.ctx.isSelf(head.owner)) this.owner.seen(head);
      else this.#notifyOwner(head);
    }
  }

  /** Tells a member to raise its epoch, if the member has restarted with a lower epoch than before. */
  #notifyOwner(head: OwnerHead): void {
    const state = this.#state;
    const { now } = state.ctx;
    const later = state.catalogue.laterThan(head);
    const to = state.addressOf(head.owner);
    if (later === undefined || to === undefined) return;
    if (now - this.#notifiedAt < notifyEveryMsMin) return;
    this.#notifiedAt = now;
    state.send(to, [state.encode({ kind: 'catalogue-notice', isReply: true, heads: [later] })]);
  }

  #fact(fact: Fact): void {
    const { name } = fact;
    if (this.#state.ctx.isSelf(name)) return undefined;
    switch (fact.kind) {
      case 'node-joined': {
        // When a member leaves, its services are deleted. When a member fails, its services are kept. So a member whose
        // services are still stored is returning from a failure.
        const isBack = this.#state.catalogue.head(name) !== undefined;
        this.#refresh(name);
        return isBack ? this.#digests.memberReturned(name) : undefined;
      }
      case 'node-refreshed':
      case 'node-refuted':
      case 'node-failed':
      case 'node-left':
      case 'member-joined':
      case 'member-updated':
      case 'member-left':
      case 'member-reaped':
        return this.#refresh(name);
      case 'node-suspected':
      case 'suspicion-confirmed':
      case 'node-forgotten':
      case 'name-conflicted':
      case 'member-leaving':
      case 'member-stayed':
      case 'member-time-advanced':
      case 'member-failed':
        return undefined;
      default:
        return fact satisfies never;
    }
  }

  /** Updates the catalogue after a member has changed its tags or its status, or has restarted. */
  #refresh(name: string): void {
    const { ctx, catalogue, peers } = this.#state;
    if (ctx.isSelf(name)) return;
    const epochBefore = peers.has(name) ? catalogue.head(name)?.epoch : undefined;
    this.#follow(name);
    if (!peers.has(name)) this.catchUp.settled(name);
    else if (catalogue.head(name)?.epoch !== epochBefore) this.catchUp.met(name);
  }

  #follow(name: string): void {
    const { ctx, catalogue, peers } = this.#state;
    const member = ctx.members.get(name);
    if (member === undefined || member.memberState === 'none') {
      peers.remove(name, ctx.now);
      return this.#lost(name, catalogue.forget(name));
    }
    const epoch = member.memberState === 'left' ? undefined : epochOfMember(ctx, member);
    if (epoch === undefined) {
      peers.remove(name, ctx.now);
      return this.#lost(name, catalogue.drop(name));
    }
    this.#lost(name, catalogue.meet(name, epoch));
    this.#noteAge(name);
    if (isAliveOrSuspect(member)) peers.add(member, ctx.now);
    else peers.remove(name, ctx.now);
    return this.#pulls.consider();
  }

  #noteAge(name: string): void {
    const { ctx, catalogue } = this.#state;
    const member = ctx.members.get(name);
    if (member !== undefined) catalogue.setLongGone(name, isLongGone(member, ctx.now));
  }

  /** Called when this node has discarded the services that it had stored for `owner`. */
  #lost(owner: string, wasKnown: boolean): void {
    if (!wasKnown) return;
    this.#state.pendingPushes.drop(owner);
    this.#state.changed(owner);
  }

  /** After an engine crash, restores the catalogue from the main thread's copy. Skips members that have restarted. */
  #restore(known: readonly OwnerDelta[]): void {
    const { ctx, catalogue } = this.#state;
    const { owner, epoch } = this.self;
    for (const delta of known) {
      if (ctx.isSelf(delta.owner)) continue;
      const head = catalogue.head(delta.owner);
      if (head !== undefined && delta.epoch >= head.epoch) catalogue.restore(delta, ctx.now);
      else this.#state.changed(delta.owner);
    }
    const own = known.find((delta) => ctx.isSelf(delta.owner));
    const { to = 0, entries = [] } = own ?? {};
    catalogue.restore({ owner, epoch, from: 0, to, entries }, ctx.now);
    catalogue.skip(resumeVersionSkip);
    this.owner.spreadAll();
  }
}

/** The epoch with which the catalogue starts. It is never lower than the last announced or saved epoch. */
function epochOf(ctx: CatalogueScope, { epoch, resume }: CatalogueStart): number {
  if (resume === undefined) return epoch;
  const own = resume.find(({ owner }) => ctx.isSelf(owner));
  return Math.max(epoch, own?.epoch ?? 0, capableEpoch(ctx.tags) ?? 0);
}
