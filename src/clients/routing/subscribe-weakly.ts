/** A program may drop a client without closing it, so the registry must not keep the client alive. */

import type { Observable, Subscription } from 'rxjs';

const dropped = new FinalizationRegistry<Subscription>((one) => one.unsubscribe());

/** Subscribes until `owner` is collected. `next` must reach the owner only through its argument. */
export function subscribeWeakly<Owner extends object, Value>(
  source: Observable<Value>,
  owner: Owner,
  next: (owner: Owner, value: Value) => void,
): Subscription {
  const reference = new WeakRef(owner);
  const subscription = source.subscribe((value) => {
    const alive = reference.deref();
    if (alive !== undefined) next(alive, value);
  });
  dropped.register(owner, subscription);
  return subscription;
}
