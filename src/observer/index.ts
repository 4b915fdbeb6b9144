/** The public exports of `folkmoot/observer`. An observer reads members and services without joining the cluster. */

export { createObserver } from './observer.ts';

export type { ClusterObserver } from './observer.ts';
export type { ObserverOptions } from './observer-options.ts';
export type { ObservedRegistry } from './observed-registry.ts';
