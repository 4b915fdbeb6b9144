/** Watches two registries and reports their differences. */

import { combineLatest, concat, defer, of, switchMap, timer } from 'rxjs';
import type { Observable } from 'rxjs';

import { timerDelay } from '../../utils/timer.ts';
import { compareInstances, isComparable } from '../../registry/comparison.ts';
import { Ledger } from './ledger.ts';
import type { LastingDifference } from './ledger.ts';
import type { RegistryAdapter, Snapshot } from './registry-adapter.ts';

/** A pair of values, one for each of the two registries that are compared. */
export interface Both<T> {
  readonly from: T;
  readonly to: T;
}

export interface Report {
  /** For each registry, how many of its instances were compared (see `isComparable`). */
  readonly instances: Both<number>;
  readonly differences: readonly LastingDifference[];
  /** For each of the two registries, the reason why its data may be outdated, or an empty string. */
  readonly outdated: Both<string>;
  /** Whether the report lists all differences. False while some differences are too recent to be reported. */
  readonly isSettled: boolean;
}

/** Emits reports on the differences between two registries. `now` returns milliseconds since the Unix epoch. */
export function followDifferences(
  { from, to }: Both<RegistryAdapter>,
  settleMs: number,
  now: () => number,
): Observable<Report> {
  const ledger = new Ledger(settleMs);
  const count = ({ instances }: Snapshot): number => instances.filter(isComparable).length;
  return combineLatest([from.snapshot$, to.snapshot$]).pipe(
    switchMap(([first, second]) => {
      const differences = compareInstances(first.instances, second.instances);
      const facts = {
        instances: { from: count(first), to: count(second) },
        outdated: { from: first.outdated, to: second.outdated },
      };
      const reports = (): Observable<Report> => {
        const at = now();
        const { lasting, nextAt } = ledger.judge(differences, at);
        const report$ = of({ ...facts, differences: lasting, isSettled: nextAt === undefined });
        if (nextAt === undefined) return report$;
        return concat(report$, timer(timerDelay(nextAt - at)).pipe(switchMap(reports)));
      };
      return defer(reports);
    }),
  );
}
