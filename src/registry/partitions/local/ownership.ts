/** Ties the partitions of this process to its registration: publishes them, and hands them over before a stop. */

import { firstValueFrom, Subject, Subscription } from 'rxjs';

import { backOffMs } from '../../../utils/back-off.ts';
import { errorCode } from '../../../utils/error-message.ts';
import { FolkmootError } from '../../../model/error.ts';
import { partitionsMetaKey } from '../../../model/services/partitions-meta.ts';
import { oneMachine } from '../../../model/services/partition-status.ts';
import { nameKey } from '../../../model/services/service.ts';
import { abortable } from '../../../node/abort.ts';
import type { FailStop } from '../../../node/stopping.ts';
import { lifetimesOf } from '../../serving/lifetime.ts';
import type { RunningServer, ServingStatus } from '../../serving/lifetime.ts';
import type { Registry } from '../../api.ts';
import { unlessOutage } from '../../outage.ts';
import { LocalRegistration } from '../../own-services/local-registration.ts';
import type { Assignee } from '../placement/assignment.ts';
import { encodeClaim } from '../claims/claim.ts';
import type { OwnClaim } from './own-claim.ts';
import type { OwnContext, Self } from './own-context.ts';
import { Policy } from './policy.ts';
import { LocalPartitions, settleMs } from './local-partitions.ts';
import { authorOf, identify, isAlive } from '../claims/peers.ts';
import { onOneMachine } from '../status/shared-machines.ts';
import { WaitWarning } from './waiting.ts';

/** The claim that one registration carries. */
interface Published {
  text?: string;
  isBusy: boolean;
  failures: number;
}

/** Changes within this time are handled together, so that a burst causes one placement and one write. */
const batchMs = 20;
/**
 * A review looks at every partition, and its claim makes every other server do so too. So the time between two reviews
 * grows with their number, and a stream of moves takes the same CPU time at any `count`. It stays far below `settleMs`.
 */
const reviewedPerMs = 16;
const retries = { firstMs: 500, maxMs: 30_000 };

export class Ownership implements RunningServer {
  readonly local: LocalPartitions;
  /** The registry that the view reads, and then any other registry that gets the same registrations. */
  readonly #registries: readonly Registry[];
  readonly #options: OwnContext;
  readonly #published = new Map<LocalRegistration, Published>();
  readonly #warning: WaitWarning;
  readonly #subscription = new Subscription();
  /** Emits after each review that finds the claim published. */
  readonly #upToDate = new Subject<void>();
  /** Emits after each review that finds nothing to hand over. */
  readonly #handedOver = new Subject<void>();
  /** Outlasts the registration, which may end before the stop does. */
  #self: Self | undefined;
  #cancelReview: (() => void) | undefined;
  #reviewedAt = -Infinity;
  #hasFirstPartitions = false;
  /** Set when a newcomer has its first partitions, and only gives the others time to learn that. */
  #cancelSettling: (() => void) | undefined;
  /** Whether the partitions wait for other servers, and not one of them has a holder. */
  #isStranded = false;
  #restartMs = 0;
  /** Until `planRestart` or a stop, the option `restartMs` applies, unless the instance drains. */
  #isPlanFixed = false;
  #cancelPlanExpiry: (() => void) | undefined;
  /** The owners that were last checked for shared machines, or `warned`. */
  #checkedOwners: object | 'warned' | undefined;

  constructor(registries: readonly Registry[], options: Omit<OwnContext, 'wake'>) {
    const { service, view } = options;
    const schedule = (): void => this.#schedule();
    this.#registries = registries;
    this.#options = { ...options, wake: schedule };
    this.#warning = new WaitWarning(this.#options);
    this.local = new LocalPartitions(this.#options);
    this.#subscription.add(view.changed$.subscribe(schedule));
    for (const registry of registries.slice(1)) {
      this.#subscription.add(registry.watch(service, { healthy: false }).subscribe(schedule));
    }
    // `serve` drains its own service. An instance from `register` needs somebody to drain it.
    for (const lifetime of registries.flatMap(lifetimesOf)) {
      this.#subscription.add(lifetime.addServer(this));
    }
    this.#schedule();
  }

  /** Lets a drain keep the partitions for `restartMs`. Resolves when the instance has published that. */
  async planRestart(restartMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#cancelPlanExpiry?.();
    [this.#restartMs, this.#isPlanFixed] = [restartMs, true];
    this.#schedule();
    await abortable(firstValueFrom(this.#upToDate), signal);
  }

  /** Plans a restart that ends unless a drain begins within `validMs`. The option `restartMs` goes before the default. */
  async planRestartSoon(restartMsDefault: number, validMs: number): Promise<void> {
    const published = this.planRestart(this.#options.restartMs || restartMsDefault, undefined);
    this.#cancelPlanExpiry = this.#options.clock.after(validMs, () => {
      if (this.#registrations()[0]?.isDraining !== true) this.dropRestartPlan();
    });
    await published;
  }

  dropRestartPlan(): void {
    this.#cancelPlanExpiry?.();
    this.#isPlanFixed = false;
    this.#schedule();
  }

  /** Drains the instance, and fails the stop if the remaining servers would lack some of its data. */
  async stopBy(deadline: AbortSignal, fail: FailStop): Promise<void> {
    const { service, log } = this.#options;
    this.#isPlanFixed = true;
    const drains = this.#registrations().map(async (one) =>
      one?.drain({ graceMs: 0, signal: deadline }),
    );
    await Promise.allSettled(drains);
    if (this.#self === undefined) return;
    const partitions = this.local.toHandOver;
    if (partitions.length > 0) {
      log.warn({ service, partitions }, 'stopping without having handed all partitions over');
    }
    const policy = new Policy(this.#options, this.local.replication, this.#self);
    const abandoned = this.local.where((one) => policy.wouldAbandon(one));
    if (abandoned.length === 0) return;
    const hasLastCopy = abandoned.some((one) => !policy.hasRemainingHolder(one));
    const what = `${abandoned.length} partitions of ${service}`;
    const message = hasLastCopy
      ? `This server has stopped with data of ${what} that the remaining servers may lack. Keep its disk, start it again, and drain it before the next stop.`
      : `This server has stopped before it had synced ${what}. Other servers hold them, but may lack its latest writes. Keep its disk, and start it again.`;
    const err = new FolkmootError('ERR_TIMEOUT', message, { service, partitions: abandoned });
    log.error(
      { service, err },
      `stopping with ${hasLastCopy ? 'the last copy of' : 'unsynced'} partitions`,
    );
    fail(err);
  }

  /** Aborts all calls, and withdraws the claim. */
  close(): void {
    this.#subscription.unsubscribe();
    this.#cancelReview?.();
    this.#cancelSettling?.();
    this.#cancelPlanExpiry?.();
    this.#warning.update([], new Set());
    this.local.review(undefined);
    this.#handedOver.next();
    this.#upToDate.next();
    for (const registration of this.#published.keys()) {
      // This fails if the service is deregistered, which has withdrawn the claim too.
      registration.attach(undefined).catch(() => undefined);
    }
    this.#published.clear();
  }

  /** An instance that is not usable acquires nothing. It does not count as starting, because its checks may wait for that. */
  get status(): ServingStatus {
    const canServe = !this.#isStranded && !this.local.mix?.isOutvoted;
    if (this.#hasFirstPartitions && canServe) return 'ready';
    const instance = this.#registrations()[0]?.instance;
    return instance?.mode === 'serving' && instance.status !== 'critical' ? 'starting' : 'ready';
  }

  #schedule(): void {
    if (this.#subscription.closed || this.#cancelReview !== undefined) return;
    const { clock, count } = this.#options;
    const restMs = Math.ceil(this.#reviewedAt + count / reviewedPerMs - clock.now());
    this.#cancelReview = clock.after(Math.max(batchMs, restMs), () => {
      this.#cancelReview = undefined;
      this.#reviewedAt = clock.now();
      this.#review();
    });
  }

  #review(): void {
    const { count, copies, view } = this.#options;
    const registrations = this.#registrations();
    const self = this.#selfIn(registrations[0]);
    this.#self = self ?? this.#self;
    this.local.review(self);
    if (this.#subscription.closed) return;
    const claim = { count, copies, restartMs: this.#restartMs, ...this.local.claim };
    this.#trackWaits(claim);
    this.#warnOfSharedMachines();
    this.#trackFirstPartitions(claim);
    const lastSeen = view.lost.lastSeenOf(claim.wanted);
    for (const known of this.#published.keys()) {
      if (!registrations.includes(known)) this.#published.delete(known);
    }
    let isPublished = true;
    for (const registration of registrations) {
      if (registration?.instance === undefined) continue;
      const text = encodeClaim({ ...claim, lastSeen, author: authorOf(registration.instance) });
      void this.#publish(registration, text); // Never rejects.
      if (registration === registrations[0]) {
        isPublished = this.#published.get(registration)?.text === text;
      }
    }
    if (isPublished) this.#upToDate.next();
    if (self?.isDraining !== true || this.#hasDrained(self)) this.#handedOver.next();
  }

  #hasDrained({ key, isRestarting }: Self): boolean {
    // The owners that take over are known only when the view has learnt that a planned restart is called off.
    const listedMs = this.#options.view.holders.peers.get(key)?.claim.restartMs ?? 0;
    if (!isRestarting && listedMs > 0) return false;
    return this.local.toHandOver.length === 0 && !this.local.replication.writer.isBusy;
  }

  /** A deploy goes on when a server is ready. So an unused disk is ready only when it can replace another one. */
  #trackFirstPartitions(claim: OwnClaim): void {
    if (this.#hasFirstPartitions) return;
    const hasBeenPlaced = this.#self?.hasBeenPlaced === true;
    const hasAcquired = hasBeenPlaced && !this.#isStranded && !this.local.isAcquiring;
    if (!this.local.replication.isNewcomer) {
      this.#hasFirstPartitions = hasAcquired;
    } else if (hasAcquired && this.#canReplaceAnother(claim)) {
      const settled = (): void => void (this.#hasFirstPartitions = true);
      this.#cancelSettling ??= this.#options.clock.after(settleMs, settled);
    } else {
      this.#cancelSettling?.();
      this.#cancelSettling = undefined;
    }
  }

  #canReplaceAnother(claim: OwnClaim): boolean {
    const { view } = this.#options;
    const holdsNothing = claim.held.size + claim.surplus.size === 0;
    if (holdsNothing && claim.withoutSource.length > 0) return false;
    // The other holders count on a replaced disk until they have learnt that the new one is synced.
    if (claim.unsynced.size > 0 && claim.failing.size === 0) return false;
    if (view.isFrozen) return true;
    // The partitions of an owner that has just died move only after `graceMs`, also if it died before this one started.
    const mayBeDead = ({ peer, restartMs }: Assignee): boolean =>
      restartMs === 0 && !(view.holders.peers.has(peer.key) && isAlive(peer));
    const assignees = [...view.assignment.assignees.values()];
    return !assignees.some(mayBeDead) && !this.local.isRepairPending;
  }

  /** A server beside one that serves stays ready, or a partition that is lost would jam every rolling deploy. */
  #trackWaits(claim: OwnClaim): void {
    const { startEmpty, view } = this.#options;
    const mayWait = startEmpty !== 'always' && this.#registrations()[0]?.instance !== undefined;
    const waiting = mayWait ? claim.withoutSource : [];
    const claims = [claim, ...Array.from(view.holders.peers.values(), (peer) => peer.claim)];
    this.#isStranded =
      waiting.length > 0 && claims.every(({ held, surplus }) => held.size + surplus.size === 0);
    // The other waits end by themselves.
    const withoutData = waiting.filter((one) => this.local.replication.waitOf(one) === 'data');
    this.#warning.update(withoutData, claim.wanted);
  }

  #warnOfSharedMachines(): void {
    const { service, view, log } = this.#options;
    if (this.#checkedOwners === 'warned' || this.#checkedOwners === view.assignment.owners) return;
    const partitions = onOneMachine(
      view.assignment.owners.map((_, at) => view.assignment.peersOf(at)),
    );
    this.#checkedOwners = partitions.length > 0 ? 'warned' : view.assignment.owners;
    if (partitions.length > 0)
      log.warn({ service, partitions }, `${oneMachine.problem}: ${oneMachine.remedy}`);
  }

  /** Also calls off a planned restart that would leave a partition with too few holders. */
  #selfIn(registration: LocalRegistration | undefined): Self | undefined {
    if (registration?.instance === undefined) return undefined;
    const { service, view, log } = this.#options;
    const { key, node } = identify(registration.instance);
    const { isDraining } = registration;
    const hasBeenPlaced = this.#self?.hasBeenPlaced === true || view.assignment.assignees.has(key);
    if (!this.#isPlanFixed) this.#restartMs = isDraining ? 0 : this.#options.restartMs;
    const isRestarting = isDraining && this.#restartMs > 0;
    const self = { key, node, isDraining, isRestarting, hasBeenPlaced };
    if (!isRestarting) return self;
    const policy = new Policy(this.#options, this.local.replication, self);
    const partitions = this.local.where((one) => policy.forbidsRestart(one));
    if (partitions.length === 0) return self;
    log.warn(
      { service, partitions },
      'handing over in spite of a planned restart: too few holders would stay',
    );
    this.#restartMs = 0;
    return { ...self, isRestarting: false };
  }

  /** This process's instance in each registry. */
  #registrations(): readonly (LocalRegistration | undefined)[] {
    const { service, id } = this.#options;
    return this.#registries.map(({ registrations }) =>
      [...registrations.values()]
        .filter((one) => one instanceof LocalRegistration)
        .filter((one) => nameKey(one.service) === nameKey(service))
        .find((one) => id === undefined || one.input.id === id),
    );
  }

  async #publish(registration: LocalRegistration, text: string): Promise<void> {
    const { service, clock, log } = this.#options;
    const published = this.#published.getOrInsert(registration, { isBusy: false, failures: 0 });
    if (published.isBusy || published.text === text) return;
    const next = (): void => {
      published.isBusy = false;
      this.#schedule();
    };
    published.isBusy = true;
    try {
      await registration.attach({
        meta: { [partitionsMetaKey]: text },
        handOver: (signal) => this.#handOver(signal),
      });
      Object.assign(published, { text, failures: 0 });
      next();
    } catch (error) {
      const level = errorCode(error) === 'ERR_STATE' ? 'debug' : 'error';
      log[level]({ service, err: error }, 'the partitions of an instance could not be published');
      published.failures += 1;
      clock.after(backOffMs(published.failures, retries), next);
    }
  }

  async #handOver(signal: AbortSignal | undefined): Promise<void> {
    if (this.#subscription.closed) return;
    this.#schedule();
    // While the registry's server is away, no other instance can learn of the drain, or take anything over.
    await unlessOutage(this.#options.registry, firstValueFrom(this.#handedOver), signal);
  }
}
