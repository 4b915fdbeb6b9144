/** Which instances the members' clients avoid now. It asks only when somebody looks, and once for all who look. */

import { defer, Observable, of, repeat } from 'rxjs';

import type { AvoidedInstance, AvoidingCaller } from '../../model/services/avoidance.ts';
import type { ServiceInstance } from '../api.ts';
import type { Clock } from '../clock.ts';
import type { ServiceIndex } from '../view/service-index.ts';
import { fingerprintOf } from './caller-report.ts';
import type { MemberCallers, Reports } from './member-callers.ts';

export interface CallersSources {
  readonly clock: Clock;
  readonly index: Pick<ServiceIndex, 'services' | 'instancesOf'>;
  /** Absent if the registry does not run on gossip. */
  readonly members: Pick<MemberCallers, 'ask' | 'pace'> | undefined;
}

export class CallersView {
  readonly #sources: CallersSources;
  #result: Promise<readonly AvoidedInstance[]> = Promise.resolve([]);
  /** Until this time, viewers get `#result` and cause no query. */
  #freshUntil = -Infinity;

  constructor(sources: CallersSources) {
    this.#sources = sources;
  }

  /** Emits the result of each query, and causes queries while it has a subscriber. */
  get avoided$(): Observable<readonly AvoidedInstance[]> {
    const { clock, members } = this.#sources;
    if (members === undefined) return of([]);
    const due$ = new Observable<void>((subscriber) =>
      clock.after(Math.max(1, this.#freshUntil - clock.now()), () => subscriber.next()),
    );
    return defer(() => this.readOrNone()).pipe(repeat({ delay: () => due$ }));
  }

  /** For a view that must also work while the node cannot send a query, as after its leave. */
  readOrNone(): Promise<readonly AvoidedInstance[]> {
    return this.read().catch(() => []);
  }

  read(): Promise<readonly AvoidedInstance[]> {
    const { clock, members } = this.#sources;
    if (members !== undefined && clock.now() >= this.#freshUntil) {
      const { waitMs, againMs } = members.pace;
      const askedAt = Date.now();
      this.#freshUntil = clock.now() + againMs;
      this.#result = members.ask(waitMs).then((reports) => this.#avoidedIn(reports, askedAt));
    }
    return this.#result;
  }

  #avoidedIn(reports: Reports, askedAt: number): readonly AvoidedInstance[] {
    if (reports.size === 0) return [];
    const callersOf = new Map<number, AvoidingCaller[]>();
    for (const node of [...reports.keys()].toSorted()) {
      for (const { fingerprint, reason, ageMs } of reports.get(node) ?? []) {
        callersOf.getOrInsert(fingerprint, []).push({ node, reason, since: askedAt - ageMs });
      }
    }
    return this.#instances().flatMap((instance) => {
      const { service, node, id } = instance;
      const callers = callersOf.get(fingerprintOf(instance));
      return callers === undefined ? [] : [{ service, node, id, callers }];
    });
  }

  #instances(): readonly ServiceInstance[] {
    const { index } = this.#sources;
    return [...index.services].toSorted().flatMap((service) => index.instancesOf(service));
  }
}
