/**
 * Holds the services that are registered, and makes them what is desired. Every change goes through
 * {@link Reconciler.reconcile}: a call of the program or a client, a start, a reload and a restart of the worker thread.
 */

import { isDeepStrictEqual } from 'node:util';

import { Subject } from 'rxjs';

import { usesDefaultAuthorities } from '../../checks/authorities.ts';
import type { RegistrationSpec } from '../../checks/check-spec.ts';
import { MainBeat } from '../../checks/main-beat.ts';
import type { RegistrarRequest } from '../../checks/registrar-protocol.ts';
import { raisingHelps } from '../../model/messages/highest-limits.ts';
import { nodeRecordService } from '../../model/services/service.ts';
import { errorCode } from '../../utils/error-message.ts';
import { CheckIds } from '../options/check-ids.ts';
import { assertWithin } from '../options/service-values.ts';
import { warnOfAddress } from './address-warnings.ts';
import { AuthorityWatch } from './authority-watch.ts';
import type { LocalRegistration, OwnChange } from './local-registration.ts';
import { modeStateOf } from './own-mode.ts';
import type { DesiredService, OwnOptions } from './registration-types.ts';

/** A change that does not deregister its service. */
type Kept = OwnChange & { readonly wanted: DesiredService };

export class Reconciler {
  readonly options: OwnOptions;
  readonly services = new Map<string, LocalRegistration>();
  /** The registration for the node's own checks and maintenance state, if there is one. */
  node: LocalRegistration | undefined;
  /** The node's maintenance reason, or `undefined` if the node is not in maintenance. */
  maintenanceReason: string | undefined;
  readonly checkIds = new CheckIds();
  /** The registrations that have alias checks. */
  readonly aliased = new Set<LocalRegistration>();
  /** Emits when a registration in `aliased` has changed. */
  readonly aliased$ = new Subject<void>();
  /** The registrations that have event-loop checks. */
  readonly #watching = new Set<LocalRegistration>();
  /** The heartbeat of the main thread. It exists only while such a check needs it. */
  #beat: MainBeat | undefined;
  /** The heartbeat that the registrar has. */
  #beatSent: MainBeat | undefined;
  /** The registrations whose checks use the program's certificate authorities. */
  readonly #trusting = new Set<LocalRegistration>();
  /** It exists only while such a check needs it. */
  #authorities: AuthorityWatch | undefined;

  constructor(options: OwnOptions) {
    this.options = options;
  }

  /** All registrations. The one for the node's own checks and maintenance, if any, comes first. */
  get all(): readonly LocalRegistration[] {
    return [...(this.node === undefined ? [] : [this.node]), ...this.services.values()];
  }

  get(id: string): LocalRegistration | undefined {
    return id === this.node?.id ? this.node : this.services.get(id);
  }

  /**
   * Makes all of the changes in one step, or none. The caller holds the place of their ids in the queue of calls.
   * Resolves to the changes that readers can see. With `awaitSpread`, a deregistration waits for its broadcast.
   *
   * @throws FolkmootError if a limit is exceeded, the id of a check is taken, or the registrar refuses.
   */
  async reconcile(given: readonly OwnChange[], awaitSpread = false): Promise<readonly OwnChange[]> {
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
      await this.options.ask(wordsFor(changes), build, () => this.#prepareRegistrar());
    } catch (error) {
      // If the node has ended, all members drop its services anyway.
      const isRemoval = changes.every(({ wanted }) => wanted === undefined);
      if (!isRemoval || errorCode(error) !== 'ERR_STATE') {
        this.#settle(changes, false);
        throw error;
      }
    }
    const expired = different.filter(({ registration, wanted }) => wanted && registration.hasEnded);
    this.#settle(changes, true);
    // The request has registered again what expired while it was under way.
    await Promise.all(expired.map(({ registration }) => this.#withdraw(registration.id)));
    expired[0]?.registration.assertLive('register');
    for (const { registration } of added) warnOfAddress(registration, this.options);
    return different;
  }

  /**
   * Registers the current services again after a restart of the engine's thread. The checks keep their last status.
   * `published` has the ids of this node in the catalogue. Those without a registration are removed.
   */
  restore(published: readonly string[]): void {
    this.#beatSent = undefined;
    this.#authorities?.registrarLost();
    for (const one of this.all) {
      one.lifecycle.send({ type: 'registrar-lost' });
      one.restore().catch(this.warnOfLoss(one.id));
    }
    for (const id of published) {
      if (this.get(id) === undefined) this.#withdraw(id).catch(this.warnOfLoss(id));
    }
  }

  /** Brings the indexes up to date with the state of a registration. */
  index(registration: LocalRegistration): void {
    const { id, hasEnded, service, desired, proposed = desired } = registration;
    const specs = hasEnded ? [] : [...desired.resolved.specs, ...proposed.resolved.specs];
    if ((this.get(id) ?? registration) === registration) {
      if (service === nodeRecordService) this.node = hasEnded ? undefined : registration;
      else if (hasEnded) this.services.delete(id);
      else this.services.set(id, registration);
      this.checkIds.hold(id, registration.state === 'new' ? proposed.resolved.specs : specs);
    }
    const kinds = new Set(specs.map(({ probe }) => probe.kind));
    this.aliased[kinds.has('alias') ? 'add' : 'delete'](registration);
    this.#watching[kinds.has('event-loop') ? 'add' : 'delete'](registration);
    if (this.#watching.size === 0) this.#stopBeat();
    const isTrusting = specs.some(({ probe }) => usesDefaultAuthorities(probe));
    this.#trusting[isTrusting ? 'add' : 'delete'](registration);
    if (this.#trusting.size === 0) this.#stopAuthorities();
  }

  /** Called when the node is shut down. */
  end(): void {
    this.#watching.clear();
    this.#stopBeat();
    this.#trusting.clear();
    this.#stopAuthorities();
    this.aliased.clear();
    this.aliased$.complete();
  }

  protected warnOfLoss(id: string): (err: unknown) => void {
    return (err) => this.options.log.warn({ id, err }, 'a service could not be registered again');
  }

  /** Removes the record of a service that has no registration. */
  async #withdraw(id: string): Promise<void> {
    const request = { kind: 'deregister', id, awaitSpread: false } as const;
    await this.options.ask('deregister a service', () => request);
  }

  /** Gives each check its id, and lists the new services. */
  #reserve(given: readonly OwnChange[]): readonly OwnChange[] {
    this.#assertRoom(given);
    for (const { registration } of given) this.checkIds.hold(registration.id, []);
    const changes = given.map((change): OwnChange => {
      const { registration, wanted } = change;
      if (wanted === undefined) return change;
      const { checks = [] } = wanted.input;
      const resolved = this.checkIds.identified(wanted.resolved, checks, registration.specs);
      this.checkIds.hold(registration.id, resolved.specs);
      return { ...change, wanted: { ...wanted, resolved } };
    });
    for (const { registration, wanted } of changes) {
      registration.proposed = wanted;
      this.index(registration);
    }
    return changes;
  }

  #assertRoom(changes: readonly OwnChange[]): void {
    let count = this.services.size;
    for (const { registration, wanted } of changes) {
      if (registration.service === nodeRecordService) continue;
      count +=
        Number(wanted !== undefined) - Number(this.services.get(registration.id) === registration);
    }
    if (count <= this.services.size) return;
    const remedy = raisingHelps('servicesPerNodeMax', count)
      ? 'Deregister some, or raise the limit.'
      : 'Deregister some, or spread them over more nodes.';
    const { servicesMax: servicesPerNodeMax, optionNames } = this.options;
    assertWithin({ servicesPerNodeMax, optionNames }, 'servicesPerNodeMax', count, remedy);
  }

  #settle(changes: readonly OwnChange[], isAccepted: boolean): void {
    for (const { registration, wanted, starts } of changes) {
      registration.proposed = undefined;
      if (!isAccepted) registration.lifecycle.send({ type: 'refused' });
      else if (wanted === undefined) registration.lifecycle.send({ type: 'deregistered' });
      else registration.accept(wanted, starts);
      this.index(registration);
    }
    if (changes.some(({ registration }) => this.aliased.has(registration))) this.aliased$.next();
  }

  #requestFor(changes: readonly OwnChange[], awaitSpread: boolean): RegistrarRequest {
    const kept = changes.filter(isKept);
    const removed = new Set(changes.map(({ registration }) => registration.id));
    for (const { registration } of kept) removed.delete(registration.id);
    const [only] = kept;
    const [gone = ''] = removed;
    if (kept.length + removed.size !== 1) {
      const registrations = kept.map((change) => this.#specOf(change));
      return { kind: 'change-together', registrations, removed: [...removed] };
    }
    if (only === undefined) return { kind: 'deregister', id: gone, awaitSpread };
    if (needsRegistration(only)) return { kind: 'register', registration: this.#specOf(only) };
    // Even if the mode is the same, the answer confirms that the service is published.
    const mode = modeStateOf(only.wanted.mode, this.maintenanceReason);
    return { kind: 'set-mode', id: only.registration.id, ...mode, awaitSpread };
  }

  #specOf({ registration, wanted, starts = [], isRestored }: Kept): RegistrationSpec {
    const { recordBytesMax } = this.options;
    const { resolved, mode } = wanted;
    const resumed = registration.state === 'lost' ? registration.instance?.checks : undefined;
    return {
      record: { ...resolved.record, ...modeStateOf(mode, this.maintenanceReason) },
      checks: resolved.specs,
      ...(recordBytesMax !== undefined && { recordBytesMax }),
      ...(starts.length > 0 && { starts }),
      ...(isRestored === true && { isRestored }),
      ...(registration.isNeeded && { isNeeded: true }),
      ...(resumed !== undefined && { resumed }),
    };
  }

  /** Gives the registrar what the checks need to know of the main thread, before their first run. */
  async #prepareRegistrar(): Promise<void> {
    if (this.#trusting.size > 0)
      await (this.#authorities ??= new AuthorityWatch(this.options.ask)).send();
    if (this.#watching.size === 0) return;
    const beat = (this.#beat ??= new MainBeat());
    if (this.#beatSent === beat) return;
    await this.options.ask('watch the event loop', () => ({
      kind: 'watch-main',
      beat: beat.buffer,
      beatIntervalMs: beat.intervalMs,
    }));
    this.#beatSent = beat;
  }

  #stopAuthorities(): void {
    this.#authorities?.stop();
    this.#authorities = undefined;
  }

  #stopBeat(): void {
    this.#beat?.stop();
    this.#beat = undefined;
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
