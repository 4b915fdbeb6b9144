/** Users' machines that invoke `followMember` or `followMembers`, and that can be stored as JSON and restored. */

import { assign, createActor, setup } from 'xstate';
import type { Actor, AnyStateMachine, Snapshot } from 'xstate';

import type { Member } from '../../../src/index.ts';
import { followMember, followMembers } from '../../../src/machines/index.ts';
import type {
  FollowedMemberContext,
  FollowedNode,
  MembersEvent,
} from '../../../src/machines/index.ts';
import { described, listOf } from './consumers.ts';
import type { Consumer, List } from './consumers.ts';

const lineOf = (state: string, member: Member | undefined): string =>
  member === undefined ? state : `${state} ${described(member)}`;

/** Returns what a snapshot has that its type or its state rules out. */
function flawOf(state: string, { member, change }: FollowedMemberContext): string | undefined {
  if (change !== undefined && change.to !== state) return `${state} after a change to ${change.to}`;
  for (const record of [member, change?.member]) {
    if (record === undefined) continue;
    const isTyped = record.tags instanceof Map && record.meta instanceof Uint8Array;
    if (!isTyped || !record.tags.has('role')) return `a member is ${JSON.stringify(record)}`;
  }
  return undefined;
}

const types = {} as { context: { kept: List }; events: MembersEvent };

function memberMachineOf(node: FollowedNode, name: string) {
  return setup({
    types,
    actors: { member: followMember(node, name).provide({ actions: { onFailed: () => {} } }) },
  }).createMachine({
    context: { kept: {} },
    invoke: {
      src: 'member',
      onSnapshot: {
        actions: assign(({ context, event: { snapshot } }) => {
          const flaw = flawOf(snapshot.value, snapshot.context);
          const line =
            flaw === undefined
              ? { [name]: lineOf(snapshot.value, snapshot.context.member) }
              : { flaw };
          return { kept: { ...context.kept, ...line } };
        }),
      },
    },
  });
}

/** Applies an event of `followMembers`. An event that does not fit the earlier ones stays in the list. */
function folded(kept: List, event: MembersEvent): List {
  const { type, member } = event;
  const { [member.name]: before = 'none', ...list } = kept;
  const [from = '', address] = before.split(' ');
  const state = type === 'member.updated' ? from : type.slice('member.'.length);
  const line = lineOf(state, member);
  const wasRunning = ['alive', 'suspect', 'leaving'].includes(from);
  const lacksDeparture = wasRunning && (state === 'none' || address !== line.split(' ')[1]);
  const isInOrder = type === 'member.updated' ? wasRunning : event.from === from && line !== before;
  if (lacksDeparture || !isInOrder) list[`${type} of ${member.name}`] = `came after ${before}`;
  return state === 'none' ? list : { ...list, [member.name]: line };
}

function clusterMachineOf(node: FollowedNode) {
  return setup({ types, actors: { cluster: followMembers(node) } }).createMachine({
    context: { kept: {} },
    invoke: { src: 'cluster' },
    on: {
      'member.*': {
        actions: assign(({ context, event }) => ({ kept: folded(context.kept, event) })),
      },
    },
  });
}

/** Starts a machine that follows the cluster, and one for each of `names`. */
export function storedMachines(node: FollowedNode, names: readonly string[]): StoredMachine[] {
  const line = (member: Member | undefined): string => lineOf(member?.status ?? 'none', member);
  return [
    new StoredMachine(
      'followMembers',
      () => clusterMachineOf(node),
      () => listOf(node.members.values(), line),
    ),
    ...names.map(
      (name) =>
        new StoredMachine(
          `followMember of ${name}`,
          () => memberMachineOf(node, name),
          () => ({ [name]: line(node.members.get(name)) }),
        ),
    ),
  ];
}

export class StoredMachine implements Consumer {
  readonly name: string;
  readonly listed: () => List;
  readonly #define: () => AnyStateMachine;
  #actor: Actor<AnyStateMachine>;
  #json: string | undefined;

  constructor(name: string, define: () => AnyStateMachine, listed: () => List) {
    this.name = name;
    this.listed = listed;
    this.#define = define;
    this.#actor = createActor(define()).start();
  }

  store(): void {
    this.#json ??= JSON.stringify(this.#actor.getPersistedSnapshot());
    this.#actor.stop();
  }

  restore(): void {
    if (this.#json === undefined) return;
    const snapshot = JSON.parse(this.#json) as Snapshot<unknown>;
    this.#json = undefined;
    this.#actor = createActor(this.#define(), { snapshot }).start();
  }

  kept(): List {
    return this.#actor.getSnapshot().context.kept;
  }
}
