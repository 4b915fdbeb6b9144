/** The engine's lookup tables for `nodeMachine` and `memberMachine`. The tables are compiled when this module loads. */

import type { MemberFactKind, NodeFactKind } from '../model/members/fact.ts';
import type { MemberState, NodeState } from '../model/members/member.ts';
import { compile } from './compile.ts';
import type { StepTable } from './compile.ts';
import { memberMachine } from './member-machine.ts';
import type { MemberMachineContext, MemberMachineEvent } from './member-machine.ts';
import { nodeMachine } from './node-machine.ts';
import type { NodeMachineContext, NodeMachineEvent } from './node-machine.ts';

/** The lookup table of a node's state transitions in SWIM. */
export const nodeTable: StepTable<NodeState, NodeMachineEvent, NodeMachineContext, NodeFactKind> =
  compile(nodeMachine);

/** The lookup table of a member's state transitions in Serf. */
export const memberTable: StepTable<
  MemberState,
  MemberMachineEvent,
  MemberMachineContext,
  MemberFactKind
> = compile(memberMachine);
