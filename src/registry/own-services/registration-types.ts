/** The types that a registration shares with the registry and the agent. */

import type { CheckStart } from '../../checks/check-spec.ts';
import type { ServiceMode } from '../../model/services/service.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { ServiceInput, ServiceInstance, ServiceMeta } from '../api.ts';
import type { CheckIds } from '../options/check-ids.ts';
import type { CheckInput } from '../options/check-input.ts';
import type { ResolvedService } from '../options/service-options.ts';
import type { AskRegistrar } from './registrar-client.ts';
import type { SavedService } from './saved-service.ts';

/** What the partitions of an instance add to its registration. */
export interface Attachment {
  /** Published beside the user's metadata. The user's `update` keeps it, and it is not saved for a restart. */
  readonly meta: ServiceMeta;
  /** Awaited by `drain`, after the drain has been broadcast. */
  handOver(signal: AbortSignal | undefined): Promise<void>;
}

/** What a registration needs from the registry. */
export interface RegistrationSetting<Registration> {
  readonly log: NodeLogger;
  readonly ask: AskRegistrar;
  /** Validates a service. Throws if it is invalid. */
  resolve(input: ServiceInput): ResolvedService;
  /** Returns the instance with this id, in the form that is published to all nodes. */
  instance(id: string): ServiceInstance | undefined;
  readonly checkIds: CheckIds;
  readonly recordBytesMax?: number;
  /** The default value for the service option `restartGraceMs`. */
  readonly restartGraceMs: number | undefined;
  /** Milliseconds since the Unix epoch. */
  now(): number;
  /** Returns the node's maintenance reason, or `undefined` if the node is not in maintenance. */
  nodeMaintenance(): string | undefined;
  /** Called and awaited when the saved state of a service changes. See `ChangeListener`. */
  changed(isRenewal: boolean, isMinor?: boolean): Promise<void>;
  /** Starts monitoring the main thread. Called before a service with an event-loop check is registered. */
  watchMain(): Promise<void>;
  /** Called when the checks of the registration have changed. */
  checksChanged(registration: Registration): void;
  /** Called when the service is no longer registered. */
  ended(registration: Registration): void;
  /** Lists an expired registration again. Returns false if the registry is closed, or has another with this id. */
  readmit(registration: Registration): boolean;
  /** Resolves after `ms` milliseconds, and keeps the process alive until then. */
  pause(ms: number, signal: AbortSignal | undefined): Promise<void>;
}

/** A check as the user gave it, plus its assigned name. */
export type NamedCheck = CheckInput & { readonly name: string };

/** A service whose checks all have names. */
export type NamedService = Omit<ServiceInput, 'checks'> & {
  readonly id: string;
  readonly checks: readonly NamedCheck[];
};

/** Details about the checks of a new or edited registration. `starts` lists the initial states of the checks. */
export interface CheckChanges {
  readonly starts?: readonly CheckStart[];
  /** The names of the checks that an API client is adding. The names are saved in `SavedService.added`. */
  readonly added?: readonly string[];
}

/** The state that a new registration inherits, either from the registration it replaces or from an earlier process. */
export interface ResumedState extends CheckChanges {
  readonly state?: Omit<SavedService, 'input'> | undefined;
}

export interface Edit extends CheckChanges {
  /** Computes the new options from the current options. It runs after all earlier queued calls have finished. */
  input(this: void, before: NamedService): ServiceInput;
  readonly mode?: ServiceMode | undefined;
  /** Whether `input` is sure to leave the checks as they are. */
  readonly keepsChecks?: boolean;
}
