/** `registry.follow`: follows every other instance of a service until it is gone. */

import type { Observable } from 'rxjs';

import { refuseUnknown } from '../model/known-options.ts';
import { Followers } from '../node/follow.ts';
import type { Follower, Following } from '../node/follow.ts';
import type {
  ChangeSet,
  FollowServiceOptions,
  ServiceInstance,
  WatchOptions,
} from '../registry/api.ts';
import type { Lifetime } from './lifetime.ts';

export interface FollowedService<Meta> {
  readonly lifetime: Lifetime;
  watch(options: WatchOptions): Observable<ChangeSet<Meta>>;
  /** Whether this process offers the instance. Instances of other processes on the same shared node count as peers. */
  isOwn(instance: ServiceInstance<Meta>): boolean;
}

export function followService<Meta>(
  service: FollowedService<Meta>,
  follower: Follower<ServiceInstance<Meta>>,
  options: FollowServiceOptions = {},
): Following<ServiceInstance<Meta>> {
  refuseUnknown('follow', options, ['tag', 'zone', 'healthy', 'signal']);
  const { signal, healthy = false, ...selection } = options;
  const { lifetime } = service;
  const changes$ = service.watch({ ...selection, healthy });
  const followers = new Followers(follower, { signal }, lifetime.log);
  if (lifetime.isOver) void followers.stop();
  const subscription = changes$.subscribe({
    next: ({ added, changed, removed }) => {
      for (const instance of removed) followers.gone(keyOf(instance));
      for (const instance of [...added, ...changed]) {
        if (service.isOwn(instance) || hasFailed(instance)) followers.gone(keyOf(instance));
        else followers.present(keyOf(instance), locationOf(instance), instance);
      }
    },
    complete: () => void followers.stop(),
  });
  const remove = lifetime.addFollower(followers);
  followers.onStop(() => {
    subscription.unsubscribe();
    remove();
  });
  return followers;
}

/** A failed member's instance that a freeze keeps (`isStale`) does not count as failed. */
function hasFailed({ nodeStatus, isStale }: ServiceInstance<unknown>): boolean {
  return nodeStatus === 'failed' && !isStale;
}

function keyOf({ node, id }: ServiceInstance<unknown>): string {
  return `${encodeURIComponent(node)}/${id}`;
}

/** Identifies where an instance runs. It includes the epoch, so that a restart at the same address counts as a move. */
function locationOf({ address, port, epoch }: ServiceInstance<unknown>): string {
  return `${address} ${port} ${epoch}`;
}
