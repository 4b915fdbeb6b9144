/**
 * Holds the desired state of this node's services, and makes the registrar follow it. Nothing else writes that state.
 * Each change goes through {@link Reconciler.reconcile}, and counts once the registrar has accepted it. The exceptions
 * count at once, even if it refuses: a drain, the maintenance of the node, and whether an instance is needed.
 */

import { isDeepStrictEqual } from 'node:util';

import { Subject } from 'rxjs';

import type { RegistrationSpec } from '../../checks/check-spec.ts';
import type { RegistrarRequest } from '../../checks/registrar-protocol.ts';
import { raisingHelps } from '../../model/messages/highest-limits.ts';
import { nodeRecordService } from '../../model/services/service.ts';
import { ReadOnlyMap } from '../../streams/read-only-map.ts';
import { errorCode } from '../../utils/error-message.ts';
import { CheckIds } from '../options/check-ids.ts';
import { assertWithin } from '../options/service-values.ts';
import { warnOfAddress } from './address-warnings.ts';
import type { LocalRegistration, OwnChange } from './local-registration.ts';
import { MainThreadFeed } from './main-thread-feed.ts';
import { modeStateOf } from './own-mode.ts';
import type { DesiredService, OwnOptions, Target } from './registration-types.ts';

/** A change that does not deregister its service. */
type Kept = OwnChange & { readonly wanted: DesiredService };

export class Reconciler {
  readonly #options: OwnOptions;
  readonly #feed: MainThreadFeed;
  readonly #targets = new WeakMap<LocalRegistration, Target>();
  readonly #services = new Map<string, LocalRegistration>();
  /** The registration for the node's own checks and maintenance state, if there is one. */
  #node: LocalRegistration | undefined;
  #maintenanceReason: string | undefined;
  readonly #checkIds = new CheckIds();
  readonly #aliased = new Set<LocalRegistration>();

  readonly services: ReadonlyMap<string, LocalRegistration> = new ReadOnlyMap(this.#services);
  /** The registrations that have alias checks. */
  readonly aliased: ReadonlySet<LocalRegistration> = this.#aliased;
  /** Emits when a registration in `aliased` has changed. */
  readonly aliased$ = new Subject<void>();

  constructor(options: OwnOptions) {
    this.#options = options;
    this.#feed = new MainThreadFeed(options.ask);
  }

  /** All registrations. The one for the node's own checks and maintenance, if any, comes first. */
  get all(): readonly LocalRegistration[] {
    return [...(this.#node === undefined ? [] : [this.#node]), ...this.#services.values()];
  }

  get isFull(): boolean {
    return this.#services.size >= this.#options.servicesMax;
  }

  /** The node's maintenance reason, or `undefined` if the node is not in maintenance. */
  get maintenanceReason(): string | undefined {
    return this.#maintenanceReason;
  }

  get(id: string): LocalRegistration | undefined {
    return id === this.#node?.id ? this.#node : this.#services.get(id);
  }

  /** The registration that has the check with this id. */
  withCheck(checkId: string): LocalRegistration | undefined {
    const id = this.#checkIds.ownerOf(checkId);
    return id === undefined ? undefined : this.get(id);
  }

  /** Gives a new registration its target. It is not listed before {@link reconcile} gets it. */
  track(registration: LocalRegistration, desired: DesiredService): Readonly<Target> {
    return this.#targets.getOrInsert(registration, {
      desired,
      proposed: undefined,
      isNeeded: false,
    });
  }

  /**
   * Makes all of the changes in one step, or none. The caller holds the place of their ids in the queue of calls.
   * Resolves to the changes that readers can see. With `awaitSpread`, a deregistration waits for its broadcast.
   *
   * @throws FolkmootError if a limit is exceeded, the id of a check is taken, or the registrar refuses.
   */
  async reconcile(
    given: readonly OwnChange[],
    { awaitSpread = false } = {},
  ): Promise<readonly OwnChange[]> {
    if (given.length === 0) return given;
    const added = given.filter(({ registration }) => registration.state === 'new');
    let changes = given;
    let different = given;
    try {
      // Nothing is awaited before the ids are reserved, or a call in the same tick could take them.
      changes = this.#reserve(given);
      const build = (): RegistrarRequest => {
        for (const { registration, wanted } of changes)
          if (wanted) registration.assertLive('update');
        different = changes.filter(isDifferent);
        return this.#requestFor(changes.length === 1 ? changes : different, awaitSpread);
      };
      await this.#options.ask(wordsFor(changes), build, () => this.#feed.send());
    } catch (error) {
      // If the node has ended, all members drop its services anyway.
      const isRemoval = changes.every(({ wanted }) => wanted === undefined);
      if (!isRemoval || errorCode(error) !== 'ERR_STATE') {
        this.#settle(changes, 'refused');
        throw error;
      }
    }
    const expired = different.filter(({ registration, wanted }) => wanted && registration.hasEnded);
    this.#settle(changes, 'accepted');
    // The request has registered again what expired while it was under way.
    await Promise.all(expired.map(({ registration }) => this.#withdraw(registration.id)));
    expired[0]?.registration.assertLive('register');
    for (const { registration } of added) warnOfAddress(registration, this.#options);
    return different;
  }

  /**
   * Begins a drain. The caller holds the place of the id in the queue of calls. The promise of the broadcast is inside
   * an object, so that the caller can give up that place first.
   */
  async drain(registration: LocalRegistration): Promise<{ readonly spread: Promise<unknown> }> {
    const target = this.#targetOf(registration);
    target.desired = { ...target.desired, mode: { ...target.desired.mode, isDraining: true } };
    await this.restoreIfLost(registration);
    const request = (): RegistrarRequest => {
      const mode = modeStateOf(target.desired.mode, this.#maintenanceReason);
      return { kind: 'set-mode', id: registration.id, ...mode, awaitSpread: true };
    };
    const restore = (): Promise<void> => registration.restore();
    return { spread: this.#options.ask('change the mode of a service', request, restore) };
  }

  /** Turns the maintenance of the node on, or off with `undefined`, and publishes the mode of each service. */
  async maintenance(reason: string | undefined): Promise<void> {
    this.#maintenanceReason = reason;
    await Promise.all(this.all.map((registration) => registration.modeChanged()));
  }

  /** Takes over the node's maintenance from an earlier process. The change that follows publishes it. */
  resumeMaintenance(reason: string | undefined): void {
    this.#maintenanceReason ??= reason;
  }

  setNeeded(id: string, isNeeded: boolean): void {
    const registration = this.get(id);
    const target = registration && this.#targetOf(registration);
    if (target === undefined || target.isNeeded === isNeeded) return;
    target.isNeeded = isNeeded;
    const request = () => ({ kind: 'set-needed', id, isNeeded: target.isNeeded }) as const;
    // The request fails only if the registrar has ended. A new one learns the value with the registration.
    this.#options.ask('keep a service', request).catch(() => undefined);
  }

  /** Called when the registrar has deregistered a service by itself. */
  expire(registration: LocalRegistration): void {
    registration.lifecycle.send({ type: 'expired' });
    this.#index(registration);
  }

  /**
   * Registers the current services again after a restart of the engine's thread. The checks keep their last status.
   * `published` has the ids of this node in the catalogue. Those without a registration are removed.
   */
  restore(published: readonly string[]): void {
    this.#feed.registrarLost();
    for (const registration of this.all) {
      registration.lifecycle.send({ type: 'registrar-lost' });
      registration.restore().catch((error: unknown) => this.warnOfLoss(registration.id, error));
    }
    for (const id of published) {
      if (this.get(id) === undefined)
        this.#withdraw(id).catch((error: unknown) => this.warnOfLoss(id, error));
    }
  }

  /** Registers a service again if the registrar has restarted. The caller holds the place of its id in the queue. */
  async restoreIfLost(registration: LocalRegistration): Promise<void> {
    if (registration.state === 'lost')
      await this.reconcile([{ registration, wanted: registration.desired }]);
  }

  warnOfLoss(id: string, err: unknown): void {
    this.#options.log.warn({ id, err }, 'a service could not be registered again');
  }

  /** Called when the node is shut down. */
  end(): void {
    this.#feed.end();
    this.#aliased.clear();
    this.aliased$.complete();
  }

  #targetOf(registration: LocalRegistration): Target {
    return this.#targets.get(registration) as Target; // Its constructor has called `track`.
  }

  /** Brings the indexes up to date with the state of a registration. */
  #index(registration: LocalRegistration): void {
    const { id, hasEnded, service, desired, proposed = desired } = registration;
    const specs = hasEnded ? [] : [...desired.resolved.specs, ...proposed.resolved.specs];
    if ((this.get(id) ?? registration) === registration) {
      if (service === nodeRecordService) this.#node = hasEnded ? undefined : registration;
      else if (hasEnded) this.#services.delete(id);
      else this.#services.set(id, registration);
      this.#checkIds.hold(id, registration.state === 'new' ? proposed.resolved.specs : specs);
    }
    if (specs.some(({ probe }) => probe.kind === 'alias')) this.#aliased.add(registration);
    else this.#aliased.delete(registration);
    this.#feed.setChecks(registration, specs);
  }

  /** Removes the record of a service that has no registration. */
  async #withdraw(id: string): Promise<void> {
    const request = { kind: 'deregister', id, awaitSpread: false } as const;
    await this.#options.ask('deregister a service', () => request);
  }

  /** Gives each check its id, and lists the new services. */
  #reserve(given: readonly OwnChange[]): readonly OwnChange[] {
    this.#assertRoom(given);
    for (const { registration } of given) this.#checkIds.hold(registration.id, []);
    const changes = given.map((change): OwnChange => {
      const { registration, wanted } = change;
      if (wanted === undefined) return change;
      const { checks = [] } = wanted.input;
      const resolved = this.#checkIds.identified(wanted.resolved, checks, registration.specs);
      this.#checkIds.hold(registration.id, resolved.specs);
      return { ...change, wanted: { ...wanted, resolved } };
    });
    for (const { registration, wanted } of changes) {
      this.#targetOf(registration).proposed = wanted;
      this.#index(registration);
    }
    return changes;
  }

  #assertRoom(changes: readonly OwnChange[]): void {
    let count = this.#services.size;
    for (const { registration, wanted } of changes) {
      if (registration.service === nodeRecordService) continue;
      if (this.#services.get(registration.id) === registration) count -= 1;
      if (wanted !== undefined) count += 1;
    }
    if (count <= this.#services.size) return;
    const remedy = raisingHelps('servicesPerNodeMax', count)
      ? 'Deregister some, or raise the limit.'
      : 'Deregister some, or spread them over more nodes.';
    const { servicesMax: servicesPerNodeMax, optionNames } = this.#options;
    assertWithin({ servicesPerNodeMax, optionNames }, 'servicesPerNodeMax', count, remedy);
  }

  #settle(changes: readonly OwnChange[], answer: 'accepted' | 'refused'): void {
    for (const { registration, wanted, starts = [] } of changes) {
      const target = this.#targetOf(registration);
      target.proposed = undefined;
      if (answer === 'refused') registration.lifecycle.send({ type: 'refused' });
      else if (wanted === undefined) registration.lifecycle.send({ type: 'deregistered' });
      else {
        target.desired = wanted;
        registration.accepted(starts);
      }
      this.#index(registration);
    }
    if (changes.some(({ registration }) => this.#aliased.has(registration))) this.aliased$.next();
  }

  #requestFor(changes: readonly OwnChange[], awaitSpread: boolean): RegistrarRequest {
    const kept = changes.filter(isKept);
    const removed = new Set(changes.map(({ registration }) => registration.id));
    for (const { registration } of kept) removed.delete(registration.id);
    if (kept.length + removed.size === 1) {
      const [id] = removed;
      if (id !== undefined) return { kind: 'deregister', id, awaitSpread };
      const [change] = kept;
      if (change !== undefined && !needsRegistration(change)) {
        // Even if the mode is the same, the answer confirms that the service is published.
        const mode = modeStateOf(change.wanted.mode, this.#maintenanceReason);
        return { kind: 'set-mode', id: change.registration.id, ...mode, awaitSpread };
      }
    }
    const registrations = kept.map((change) => this.#specOf(change));
    return { kind: 'change-together', registrations, removed: [...removed] };
  }

  #specOf({ registration, wanted, starts = [], isRestored }: Kept): RegistrationSpec {
    const { recordBytesMax } = this.#options;
    const { resolved, mode } = wanted;
    const resumed = registration.state === 'lost' ? registration.instance?.checks : undefined;
    return {
      record: { ...resolved.record, ...modeStateOf(mode, this.#maintenanceReason) },
      checks: resolved.specs,
      ...(recordBytesMax !== undefined && { recordBytesMax }),
      ...(starts.length > 0 && { starts }),
      ...(isRestored === true && { isRestored }),
      ...(this.#targetOf(registration).isNeeded && { isNeeded: true }),
      ...(resumed !== undefined && { resumed }),
    };
  }
}

function isKept(change: OwnChange): change is Kept {
  return change.wanted !== undefined;
}

/** Whether the registrar lacks more of the wanted state than its mode. */
function needsRegistration({
  registration: { state, desired },
  wanted,
  starts = [],
}: Kept): boolean {
  if (state !== 'registered' || starts.length > 0) return true;
  const { record, specs } = wanted.resolved;
  return !isDeepStrictEqual([record, specs], [desired.resolved.record, desired.resolved.specs]);
}

function isDifferent(change: OwnChange): boolean {
  if (!isKept(change) || needsRegistration(change)) return true;
  return !isDeepStrictEqual(change.wanted.mode, change.registration.desired.mode);
}

/** Describes the changes for an error message. */
function wordsFor(changes: readonly OwnChange[]): string {
  const [first] = changes;
  if (first === undefined || changes.length > 1) return 'change the services';
  if (first.wanted === undefined) return 'deregister a service';
  return first.registration.state === 'new' ? 'register a service' : 'change a service';
}
