/** Exposes a `BehaviorSubject` to users. */

import { defaultIfEmpty, defer } from 'rxjs';
import type { BehaviorSubject, Observable } from 'rxjs';

/** Emits the current value and each change. Unlike the subject, it still emits the last value after its completion. */
export function currentAndChanges<T>(subject: BehaviorSubject<T>): Observable<T> {
  return defer(() => subject.pipe(defaultIfEmpty(subject.value)));
}
