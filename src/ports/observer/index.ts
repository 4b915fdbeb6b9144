/** The public exports of `folkmoot/observer`: members and services, for a program that is no member. */

export { createObserver } from './observer.ts';

export type { ClusterObserver } from './observer.ts';
export type { ObserverOptions } from './observer-options.ts';
export type { ObservedRegistry } from './observed-registry.ts';
