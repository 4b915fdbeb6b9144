/** The public state machines (`folkmoot/machines`). They use XState v5, and run in your own actor system. */

export { checkMachine, statusOfCheck } from './check-machine.ts';
export type {
  CheckMachineContext,
  CheckMachineEvent,
  CheckOutcome,
  CheckRunInput,
  CheckRunLogic,
  CheckVerdictEvent,
} from './check-machine.ts';
export type { CheckMachineInput } from './check-machine-input.ts';
export { followMember } from './follow-member.ts';
export type {
  FollowedMemberContext,
  FollowedMemberEmitted,
  FollowedMemberEvent,
  FollowedMemberInput,
  FollowedMemberLogic,
} from './follow-member.ts';
export { followMembers } from './follow-members.ts';
export type {
  MembersEvent,
  MembersLogic,
  MemberStateEvent,
  MemberTagsEvent,
} from './follow-members.ts';
export type { FollowedNode } from './followed-node.ts';
export { freezeMachine } from './freeze-machine.ts';
export type {
  FreezeContext,
  FreezeEvent,
  FreezeOptions,
  FreezeReason,
  FreezeState,
} from './freeze-machine.ts';
export { lifecycleMachine } from './lifecycle-machine.ts';
export type { LifecycleContext, LifecycleEvent } from './lifecycle-memory.ts';
export { localNodeMachine } from './local-machine.ts';
export type {
  LocalNodeContext,
  LocalNodeEnd,
  LocalNodeEvent,
  LocalNodeState,
} from './local-machine.ts';
export type { MachineInput } from './machine-input.ts';
export { memberMachine } from './member-machine.ts';
export type { MemberMachineContext, MemberMachineEvent } from './member-machine.ts';
export { statusOf } from './member-product.ts';
export type { MemberPair } from './member-product.ts';
export { nodeMachine } from './node-machine.ts';
export type { NodeMachineContext, NodeMachineEvent } from './node-machine.ts';
export { partitionMachine } from './partition-machine.ts';
export type { PartitionContext, PartitionEvent, PartitionState } from './partition-machine.ts';
export { supervisionMachine } from './supervision-machine.ts';
export type {
  SupervisionContext,
  SupervisionEvent,
  SupervisionOptions,
  SupervisionState,
} from './supervision-machine.ts';

// The signatures above mention these types, so a user's declaration files must be able to name them.
export type {
  Cause,
  Grounds,
  MemberFactKind,
  NodeFactKind,
  ProbeReport,
  RelayReport,
} from '../model/members/fact.ts';
export type { LamportTime } from '../model/members/lamport.ts';
export type {
  Member,
  MemberState,
  MemberStatus,
  NodeState,
  Tags,
  Versions,
} from '../model/members/member.ts';
export type { CheckStatus } from '../model/services/service.ts';
export type { LifecycleState, StatusChange } from '../model/members/status-change.ts';
export type { RestoredLogic } from './restored.ts';
