/** The desired state of a service of this node, its parts, and the settings that all registrations share. */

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
