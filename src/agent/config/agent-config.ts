/** The types of an agent's configuration before validation. */

import type { ServiceInput } from '../../registry/api.ts';
import type { NamedCheck } from '../../registry/own-services/registration-types.ts';
import type { configKeys, ConfigName } from './config-keys.ts';

export interface MdnsConfig {
  readonly interface?: string;
  readonly disableIpv4?: boolean;
  readonly disableIpv6?: boolean;
}

/** A check that is declared at the top level of a file, outside any service. */
export interface DeclaredCheck {
  /** The id of the service that the check belongs to. It is empty if the check belongs to the node. */
  readonly serviceId: string;
  readonly check: NamedCheck;
}

interface ValueOfKind {
  readonly text: string;
  readonly bool: boolean;
  readonly integer: number;
  readonly duration: number;
  readonly texts: readonly string[];
  readonly tags: ReadonlyMap<string, string>;
  readonly mdns: MdnsConfig;
  readonly services: readonly ServiceInput[];
  readonly checks: readonly DeclaredCheck[];
}

/** The configuration from one source, or merged from several sources. Durations are in milliseconds. */
export type AgentConfig = {
  readonly [Name in ConfigName]?: ValueOfKind[(typeof configKeys)[Name]['kind']];
};
