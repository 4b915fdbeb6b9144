/**
 * Implements `node.follow`. Calls the user's function for each remote member, and aborts the call when that member
 * fails or leaves.
 */

import { Subscription } from 'rxjs';
import type { Observable } from 'rxjs';

import type { LocalNodeState } from '../machines/local-machine.ts';
import { formatAddress } from '../model/address.ts';
import { refuseUnknown } from '../model/known-options.ts';
import type { Member } from '../model/member.ts';
import type { MemberEvent } from '../streams/member-events.ts';
import { Followers } from './follow.ts';
import type { Follower, Following, FollowOptions } from './follow.ts';
import type { NodeLogger } from './logger.ts';

interface FollowedNode {
  readonly name: string;
  readonly members: ReadonlyMap<string, Member>;
  readonly members$: Observable<readonly Member[]>;
  readonly member$: Observable<MemberEvent>;
  readonly state$: Observable<LocalNodeState>;
}

export class MemberFollowers {
  readonly #node: FollowedNode;
  readonly #log: NodeLogger;
  readonly #all = new Set<Following<Member>>();

  constructor(node: FollowedNode, log: NodeLogger) {
    this.#node = node;
    this.#log = log;
  }

  follow(follower: Follower<Member>, options: FollowOptions = {}): Following<Member> {
    refuseUnknown('follow', options, ['signal']);
    const followers = new Followers(follower, options, this.#log);
    const subscription = feed(followers, this.#node);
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

function feed(followers: Followers<Member>, node: FollowedNode): Subscription {
  const stop = (): void => void followers.stop();
  const subscription = new Subscription();
  subscription.add(
    node.state$.subscribe({
      next: (state) => (state === 'leaving' || state === 'left' ? stop() : undefined),
      complete: stop,
    }),
  );
  // `members$` is not enough, because it emits only one list per batch of changes. If a member fails and recovers
  // within one batch, that list does not show the failure. `member$` does report the failure.
  subscription.add(
    node.member$.subscribe(({ kind, members }) => {
      if (kind === 'member-join' || kind === 'member-update') return;
      for (const { name } of members) followers.gone(name);
    }),
  );
  subscription.add(
    node.members$.subscribe((members) => {
      for (const { name } of followers.peers) if (!node.members.has(name)) followers.gone(name);
      for (const member of members) {
        const { name, status } = member;
        if (name === node.name || status === 'failed' || status === 'left') followers.gone(name);
        else followers.present(name, formatAddress(member), member);
      }
    }),
  );
  return subscription;
}
