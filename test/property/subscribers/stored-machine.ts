/** A user's machine that invokes `followMember`, and that can be stored as JSON and restored. */

import { assign, createActor, setup } from 'xstate';
import type { Actor, Snapshot } from 'xstate';

import type { Member } from '../../../src/index.ts';
import { followMember } from '../../../src/machines/index.ts';
import type { FollowedMemberContext, FollowedNode } from '../../../src/machines/index.ts';
import { described } from './consumers.ts';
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

const types = {} as { context: { line: string; flaw: string | undefined } };

function machineOf(node: FollowedNode, name: string) {
  return setup({
    types,
    actors: { member: followMember(node, name).provide({ actions: { onFailed: () => {} } }) },
  }).createMachine({
    context: { line: '', flaw: undefined },
    invoke: {
      src: 'member',
      onSnapshot: {
        actions: assign(({ context, event: { snapshot } }) => {
          const flaw = context.flaw ?? flawOf(snapshot.value, snapshot.context);
          return flaw === undefined
            ? { line: lineOf(snapshot.value, snapshot.context.member) }
            : { flaw };
        }),
      },
    },
  });
}

export class StoredMachine implements Consumer {
  readonly name: string;
  readonly #node: FollowedNode;
  readonly #member: string;
  #actor: Actor<ReturnType<typeof machineOf>>;
  #json: string | undefined;

  constructor(node: FollowedNode, member: string) {
    this.name = `followMember of ${member}`;
    this.#node = node;
    this.#member = member;
    this.#actor = createActor(machineOf(node, member)).start();
  }

  store(): void {
    this.#json ??= JSON.stringify(this.#actor.getPersistedSnapshot());
    this.#actor.stop();
  }

  restore(): void {
    if (this.#json === undefined) return;
    const snapshot = JSON.parse(this.#json) as Snapshot<unknown>;
    this.#json = undefined;
    this.#actor = createActor(machineOf(this.#node, this.#member), { snapshot }).start();
  }

  kept(): List {
    const { line, flaw } = this.#actor.getSnapshot().context;
    return { [this.#member]: flaw ?? line };
  }

  listed(): List {
    const member = this.#node.members.get(this.#member);
    return { [this.#member]: lineOf(member?.status ?? 'none', member) };
  }
}
