/** The desired state of a service of this node, its parts, and the settings that all registrations share. */

import type { CheckStart } from '../../checks/check-spec.ts';
import type { ServiceMode } from '../../model/services/service.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { OptionNaming } from '../../options/option-name.ts';
import type { ServiceInput, ServiceInstance, ServiceMeta } from '../api.ts';
import type { CheckInput } from '../options/check-input.ts';
import type { ResolvedService } from '../options/service-options.ts';
import type { OwnMode } from './own-mode.ts';
import type { AskRegistrar } from './registrar-client.ts';

export interface OwnOptions extends OptionNaming {
  readonly log: NodeLogger;
  readonly ask: AskRegistrar;
  readonly servicesMax: number;
  readonly recordBytesMax?: number;
  /** The IP address that the node advertises to other members. */
  readonly nodeAddress: string;
  /** Whether all callers may run on this machine, even if `nodeAddress` is not a loopback address. */
  readonly mayBeOneMachine?: boolean | undefined;
  /** Returns the instance with this id, in the form that is published to all nodes. */
  instance(this: void, id: string): ServiceInstance | undefined;
  /** Resolves after `ms` milliseconds, and keeps the process alive until then. */
  pause(this: void, ms: number, signal: AbortSignal | undefined): Promise<void>;
}

/** Who has created a service: the agent's files, a client of one of the ports, or the program. */
export type Source =
  { readonly kind: 'file'; readonly mode: ServiceMode } | { readonly kind: 'client' | 'program' };

/** All that is to be true of one id. A change makes a new object. */
export interface DesiredService {
  readonly source: Source;
  readonly input: ServiceInput;
  /** The validated form of `input`, with the metadata of the attachment. */
  readonly resolved: ResolvedService;
  /** The names of the checks that clients have added. A reload keeps them. */
  readonly added: readonly string[];
  readonly mode: OwnMode;
  readonly attachment?: Attachment | undefined;
}

/** The reconciler's record of one service. Others only read it. */
export interface Target {
  /** The latest state that the registrar has not refused. */
  desired: DesiredService;
  /** The state that is on its way to the registrar. Its checks can run before the answer arrives. */
  proposed: DesiredService | undefined;
  /** While an instance is needed, a check that times out does not take it out of service. */
  isNeeded: boolean;
}

/** What an id is to be. */
export interface WantedService {
  readonly input: ServiceInput & { readonly id: string };
  readonly source: Source;
  readonly added: readonly string[];
  /** A mode to switch to. Without it, a running service keeps the one that an operator may have set. */
  readonly mode?: ServiceMode | undefined;
  /** The maintenance with which the service begins, if it does not run yet. */
  readonly maintenance?: string | undefined;
  /** The checks that start anew, even if their definition stays. */
  readonly starts?: readonly CheckStart[];
  /** Whether the mode and the statuses come from an earlier process. */
  readonly isRestored?: boolean;
  /** Smaller forms, of which the first that fits runs if the service is refused. It still counts as refused. */
  readonly fallbacks?: readonly ((reason: string) => WantedService)[];
}

/** What the partitions of an instance add to its registration. */
export interface Attachment {
  /** Published beside the user's metadata. The user's `update` keeps it, and it is not saved for a restart. */
  readonly meta: ServiceMeta;
  /** Awaited by `drain`, after the drain has been broadcast. */
  handOver(signal: AbortSignal | undefined): Promise<void>;
}

/** A check as the user gave it, plus its assigned name. */
export type NamedCheck = CheckInput & { readonly name: string };

/** A service whose checks all have names. */
export type NamedService = Omit<ServiceInput, 'checks'> & {
  readonly id: string;
  readonly checks: readonly NamedCheck[];
};
