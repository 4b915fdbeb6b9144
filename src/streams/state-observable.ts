/** An observable of a changing value. It also works as an external store for React. */

import { Observable } from 'rxjs';

/**
 * An observable that emits its current value on subscription, and again after each change. You can pass `onChange` and
 * `getSnapshot` to React's `useSyncExternalStore` without binding them.
 */
export interface StateObservable<T> extends Observable<T> {
  /** Returns the current value. Repeated calls return the same object until the value changes. */
  readonly getSnapshot: () => T;
  /** Calls `listener` after each change. Returns a function that removes the listener. */
  readonly onChange: (listener: () => void) => () => void;
}

/** Creates an observable of the result of `read`. The result is read again whenever `change$` emits. */
export function stateObservable<T>(
  read: () => T,
  change$: Observable<unknown>,
): StateObservable<T> {
  const state$ = new Observable<T>((subscriber) => {
    let isFirst = true;
    let emitted: T;
    const emit = (): void => {
      const value = read();
      if (!isFirst && value === emitted) return;
      isFirst = false;
      emitted = value;
      subscriber.next(value);
    };
    emit();
    const subscription = change$.subscribe({
      next: emit,
      complete: () => subscriber.complete(),
    });
    // The subscriber may have changed the value during the first emission. If so, emit the new value.
    emit();
    return subscription;
  });
  return Object.assign(state$, {
    getSnapshot: read,
    onChange: (listener: () => void) => {
      const subscription = change$.subscribe(() => listener());
      return () => subscription.unsubscribe();
    },
  });
}
