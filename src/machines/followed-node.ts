/** What `followMember` and `followMembers` read from. */

import type { Subscribable } from 'xstate';
import { isObject } from '../utils/is-object.ts';
import type { Member } from '../model/members/member.ts';
import { optionError } from '../options/option-error.ts';
import type { StatusChange } from '../model/members/status-change.ts';

/** The parts of a node that `followMember` and `followMembers` need. A node and an observer both fit. */
export interface FollowedNode {
  readonly members: ReadonlyMap<string, Member>;
  readonly status$: Subscribable<StatusChange>;
  readonly member$: Subscribable<{ readonly kind: string; readonly members: readonly Member[] }>;
}

/** @throws FolkmootError `ERR_OPTION`. */
export function checkNode(node: unknown): void {
  if (isObject(node) && ['members', 'status$', 'member$'].every((part) => node[part])) return;
  throw optionError('node', node, 'Give the result of createNode or createObserver.');
}
