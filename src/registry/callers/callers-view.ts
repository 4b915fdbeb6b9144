/** Which instances the members' clients avoid now. It asks only when somebody looks, and once for all who look. */

import {
  defer,
  distinctUntilChanged,
  map,
  Observable,
  of,
  repeat,
  startWith,
  switchMap,
} from 'rxjs';

import type { AvoidedInstance, AvoidingCaller } from '../../model/services/avoidance.ts';
import type { ServiceInstance } from '../api.ts';
import type { Clock } from '../clock.ts';
import type { ServiceIndex } from '../view/service-index.ts';
import { fingerprintOf } from './caller-report.ts';
import type { MemberCallers, Reports } from './member-callers.ts';

export interface CallersSources {
  readonly clock: Clock;
  readonly index: Pick<ServiceIndex, 'services' | 'instancesOf' | 'instance'>;
  /** Emits after each change of the index. */
  readonly changed$: Observable<unknown>;
  /** Absent if the registry does not run on gossip. */
  readonly members: Pick<MemberCallers, 'ask' | 'pace'> | undefined;
}

/** What the callers have said of each process. */
type Found = ReadonlyMap<ServiceInstance, AvoidedInstance>;

const nothingFound: Found = new Map();

export class CallersView {
  readonly #sources: CallersSources;
  #result = Promise.resolve(nothingFound);
  /** Until this time, viewers get `#result` and cause no query. */
  #freshUntil = -Infinity;

  constructor(sources: CallersSources) {
    this.#sources = sources;
  }

  /** Emits the result of each query, and again when one of its processes has ended. It causes queries while it has a subscriber. */
  get avoided$(): Observable<readonly AvoidedInstance[]> {
    const { clock, members, changed$ } = this.#sources;
    if (members === undefined) return of([]);
    const due$ = new Observable<void>((subscriber) =>
      clock.after(Math.max(1, this.#freshUntil - clock.now()), () => subscriber.next()),
    );
    const whileRunning$ = (found: Found): Observable<readonly AvoidedInstance[]> =>
      changed$.pipe(
        startWith(undefined),
        map(() => this.#runningIn(found)),
        distinctUntilChanged((before, now) => before.length === now.length),
      );
    return defer(() => this.#find().catch(() => nothingFound)).pipe(
      repeat({ delay: () => due$ }),
      switchMap(whileRunning$),
    );
  }

  /** For a view that must also work while the node cannot send a query, as after its leave. */
  readOrNone(): Promise<readonly AvoidedInstance[]> {
    return this.read().catch(() => []);
  }

  async read(): Promise<readonly AvoidedInstance[]> {
    return this.#runningIn(await this.#find());
  }

  /** A result serves for some seconds, and says nothing of a process that has started since. */
  #runningIn(found: Found): readonly AvoidedInstance[] {
    const { index } = this.#sources;
    return [...found].flatMap(([{ node, id, epoch }, avoided]) =>
      index.instance(node, id)?.epoch === epoch ? [avoided] : [],
    );
  }

  #find(): Promise<Found> {
    const { clock, members } = this.#sources;
    if (members !== undefined && clock.now() >= this.#freshUntil) {
      const { waitMs, againMs } = members.pace;
      const askedAt = Date.now();
      this.#freshUntil = clock.now() + againMs;
      this.#result = members.ask(waitMs).then((reports) => this.#avoidedIn(reports, askedAt));
    }
    return this.#result;
  }

  #avoidedIn(reports: Reports, askedAt: number): Found {
    if (reports.size === 0) return nothingFound;
    const callersOf = new Map<number, AvoidingCaller[]>();
    for (const node of [...reports.keys()].toSorted()) {
      const { entries = [], unlisted = 0 } = reports.get(node) ?? {};
      for (const { fingerprint, reason, ageMs } of entries) {
        const caller = { node, reason, since: askedAt - ageMs, ...(unlisted > 0 && { unlisted }) };
        callersOf.getOrInsert(fingerprint, []).push(caller);
      }
    }
    const found = new Map<ServiceInstance, AvoidedInstance>();
    for (const instance of this.#instances()) {
      const { service, node, id } = instance;
      const callers = callersOf.get(fingerprintOf(instance));
      if (callers !== undefined) found.set(instance, { service, node, id, callers });
    }
    return found;
  }

  #instances(): readonly ServiceInstance[] {
    const { index } = this.#sources;
    return [...index.services].toSorted().flatMap((service) => index.instancesOf(service));
  }
}
