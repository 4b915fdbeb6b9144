/** `registry.follow`: calls a function for each instance of a service, except the instances of this process. */

import type { Observable } from 'rxjs';

import { refuseUnknown } from '../../options/known-options.ts';
import { Followers } from '../../node/follow.ts';
import type { Follower, Following } from '../../node/follow.ts';
import type { ChangeSet, FollowServiceOptions, ServiceInstance, WatchOptions } from '../api.ts';
import { accepts, parseWhere } from '../../options/where.ts';
import type { Where } from '../../options/where.ts';
import type { Lifetime } from './lifetime.ts';

export interface FollowedService<Meta> {
  readonly lifetime: Lifetime;
  watch(options: WatchOptions): Observable<ChangeSet<Meta>>;
  /** Whether this process offers the instance. `false` for an instance of another process on the same node. */
  isOwn(instance: ServiceInstance<Meta>): boolean;
}

export function followService<Meta>(
  service: FollowedService<Meta>,
  follower: Follower<ServiceInstance<Meta>>,
  options: FollowServiceOptions = {},
): Following<ServiceInstance<Meta>> {
  refuseUnknown('follow', options, ['tag', 'zone', 'where', 'healthy', 'signal']);
  const { signal, healthy = false, where, ...selection } = options;
  const { lifetime } = service;
  let firstError: unknown;
  let report = (error: unknown): void => void (firstError ??= error);
  const changes$ = service.watch({
    ...selection,
    healthy,
    ...(where !== undefined && { where: reporting(parseWhere(where), (error) => report(error)) }),
  });
  const followers = new Followers(follower, { signal }, lifetime.log);
  if (lifetime.isOver) void followers.stop();
  const subscription = changes$.subscribe({
    next: ({ added, changed, removed }) => {
      for (const instance of removed) followers.gone(instanceKeyOf(instance));
      for (const instance of [...added, ...changed]) {
        if (service.isOwn(instance) || hasFailed(instance)) followers.gone(instanceKeyOf(instance));
        else followers.present(instanceKeyOf(instance), locationOf(instance), instance);
      }
    },
    complete: () => void followers.stop(),
  });
  const remove = lifetime.addFollower(followers);
  followers.onStop(() => {
    subscription.unsubscribe();
    remove();
  });
  if (firstError !== undefined) {
    void followers.stop();
    throw firstError;
  }
  // From now on there is no caller to throw to, and one bad instance must not end the work with the others.
  report = (err) =>
    lifetime.log.error({ err }, 'follow skips an instance: the option where failed');
  return followers;
}

/** Returns a predicate that rejects the instances for which `where` throws, and reports those errors. */
function reporting(where: Where, report: (error: unknown) => void): Where {
  return (instance: ServiceInstance<unknown>) => {
    try {
      return !hasFailed(instance) && accepts(where, instance);
    } catch (error) {
      report(error);
      return false;
    }
  };
}

/**
 * Whether `follow` should treat the instance as failed. A stale instance does not count as failed.
 * The registry keeps stale instances available on purpose, for example after a mass failure.
 */
function hasFailed({ nodeStatus, isStale }: ServiceInstance<unknown>): boolean {
  return nodeStatus === 'failed' && !isStale;
}

function instanceKeyOf({ node, id }: ServiceInstance<unknown>): string {
  return `${encodeURIComponent(node)}/${id}`;
}

/** Identifies the process that offers an instance. `epoch` changes when a node restarts, even at the same address. */
function locationOf({ address, port, epoch }: ServiceInstance<unknown>): string {
  return `${address} ${port} ${epoch}`;
}
