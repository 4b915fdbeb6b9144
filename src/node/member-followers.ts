/**
 * Implements `node.follow`. Calls the user's function for each remote member, and aborts the call when that member
 * fails or leaves.
 */

import { Subscription } from 'rxjs';
import type { Observable } from 'rxjs';

import type { LocalNodeState } from '../machines/local-machine.ts';
import { formatAddress } from '../model/addresses/address.ts';
import { refuseUnknown } from '../options/known-options.ts';
import type { Member } from '../model/members/member.ts';
import type { MemberEvent } from '../streams/member-events.ts';
import type { StateObservable } from '../streams/state-observable.ts';
import { Followers } from './follow.ts';
import type { Follower, Following, FollowOptions } from './follow.ts';
import type { NodeLogger } from './logger.ts';

interface FollowedNode {
  readonly name: string;
  readonly members: ReadonlyMap<string, Member>;
  readonly members$: StateObservable<readonly Member[]>;
  readonly member$: Observable<MemberEvent>;
  readonly state$: Observable<LocalNodeState>;
}

export class MemberFollowers {
  readonly #node: FollowedNode;
  readonly #changed$: Observable<string>;
  readonly #log: NodeLogger;
  readonly #all = new Set<Following<Member>>();

  /** `changed$` emits the name of each member whose record has changed. */
  constructor(node: FollowedNode, changed$: Observable<string>, log: NodeLogger) {
    this.#changed$ = changed$;
    this.#node = node;
    this.#log = log;
  }

  follow(follower: Follower<Member>, options: FollowOptions = {}): Following<Member> {
    refuseUnknown('follow', options, ['signal']);
    const followers = new Followers(follower, options, this.#log);
    const subscription = feed(followers, this.#node, this.#changed$);
    this.#all.add(followers);
    followers.onStop(() => {
      subscription.unsubscribe();
      queueMicrotask(() => void followers.stop().then(() => this.#all.delete(followers)));
    });
    return followers;
  }

  /** Stops every running `follow`, and resolves when all `leave` handlers have finished. */
  async stop(): Promise<void> {
    await Promise.all(Array.from(this.#all, (following) => following.stop()));
  }
}

function feed(
  followers: Followers<Member>,
  node: FollowedNode,
  changed$: Observable<string>,
): Subscription {
  const stop = (): void => void followers.stop();
  const subscription = new Subscription();
  subscription.add(
    node.state$.subscribe({
      next: (state) => (state === 'leaving' || state === 'left' ? stop() : undefined),
      complete: stop,
    }),
  );
  // A member can fail and recover within one batch of changes. Only `member$` shows such a failure.
  subscription.add(
    node.member$.subscribe(({ kind, members }) => {
      if (kind === 'member-join' || kind === 'member-update') return;
      for (const { name } of members) followers.gone(name);
    }),
  );
  const touched = new Set(node.members.keys());
  const review = (): void => {
    for (const name of touched) {
      const member = name === node.name ? undefined : node.members.get(name);
      if (member === undefined || member.status === 'failed' || member.status === 'left')
        followers.gone(name);
      else followers.present(name, formatAddress(member), member);
    }
    touched.clear();
  };
  subscription.add(changed$.subscribe((name) => touched.add(name)));
  subscription.add(node.members$.onChange(review));
  review();
  return subscription;
}
