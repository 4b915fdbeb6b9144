/** A program from before `lifecycleMachine`, which combines `nodeMachine` and `memberMachine` itself, still works. */
// @module-tag long

import { expect, expectTypeOf, it } from 'vitest';
import { createActor } from 'xstate';
import {
  compile,
  heardBySerf,
  isReachable,
  memberMachine,
  memberTable,
  nodeMachine,
  nodeTable,
  reachablePairs,
  statusOf,
} from 'folkmoot/machines';
import type {
  FactOf,
  MemberMachineContext,
  MemberMachineEvent,
  MemberPair,
  NodeMachineContext,
  NodeMachineEvent,
  Step,
  StepTable,
  TableOf,
} from 'folkmoot/machines';

type NodeFact = FactOf<typeof nodeMachine>;

/** SWIM's machine, and Serf's, which hears of it what the facts of a step say. */
class Joined {
  readonly #node = createActor(nodeMachine).start();
  readonly #member = createActor(memberMachine).start();

  get pair(): MemberPair {
    return { node: this.#node.getSnapshot().value, member: this.#member.getSnapshot().value };
  }

  hear(event: NodeMachineEvent): void {
    const { value, context } = this.#node.getSnapshot();
    const facts: readonly NodeFact[] = nodeTable.step(value, event, context)?.facts ?? [];
    this.#node.send(event);
    for (const heard of facts.map(heardBySerf)) {
      if (heard === 'node-joined') this.intend({ type: heard, intent: undefined, intentTime: 0 });
      else if (heard === 'node-gone') this.intend({ type: heard });
    }
  }

  intend(event: MemberMachineEvent): void {
    this.#member.send(event);
  }
}

it('a program for the earlier machines still type-checks, and follows the states of a member', () => {
  const joined = new Joined();
  const seen: unknown[] = [];
  const look = (): void => {
    expect(isReachable(joined.pair)).toBe(true);
    seen.push(statusOf(joined.pair));
  };
  look();
  joined.hear({ type: 'alive', incarnation: 1, addressChanged: false, mayMove: false });
  look();
  joined.hear({ type: 'suspect', incarnation: 1, isNewAccuser: true });
  look();
  joined.intend({ type: 'leave-intent', time: 7 });
  look();
  joined.hear({ type: 'dead', incarnation: 1, isOwn: true });
  look();
  expect(seen).toEqual([undefined, 'alive', 'suspect', 'leaving', 'left']);
  expect(reachablePairs).toHaveLength(15);
});

it('a program for the earlier machines still compiles tables of the same types', () => {
  const table: TableOf<typeof memberMachine> = compile(memberMachine);
  const context: MemberMachineContext = { statusTime: 3 };
  const step = table.step('alive', { type: 'leave-intent', time: 4 }, context);
  expect(step).toEqual(memberTable.step('alive', { type: 'leave-intent', time: 4 }, context));
  expect(step).toEqual({ target: 'leaving', facts: ['member-leaving'], remembers: true });
  expectTypeOf(nodeTable).toExtend<
    StepTable<MemberPair['node'], NodeMachineEvent, NodeMachineContext, NodeFact>
  >();
  expectTypeOf(step).toExtend<Step<MemberPair['member'], string> | undefined>();
});
