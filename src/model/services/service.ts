/** The record that describes a service instance. The instance's node announces it to the cluster. */

/** The status of a health check, as in Consul. The values are in order from best to worst. */
export type CheckStatus = 'passing' | 'warning' | 'critical';

/** The description and status of a health check, as all nodes see them. For its output, call `registry.outputs`. */
export interface CheckSummary {
  /** The name of the check, unique within its service instance. */
  readonly name: string;
  readonly status: CheckStatus;
  /** The kind of check, such as `http` or `ttl`. Absent if the entry does not tell, as in some of a store's. */
  readonly kind?: string;
  /** The id of the check, unique on its node. Absent if the id equals the name. */
  readonly id?: string;
  /** A display name. */
  readonly title?: string;
  /** A human-readable description of the check. */
  readonly notes?: string;
}

/**
 * The mode of a service instance. Only a `serving` instance is meant to get requests. By default, `resolve` skips
 * instances that are `draining` or in `maintenance`, even if their health checks pass.
 */
export type ServiceMode = 'serving' | 'draining' | 'maintenance';

/** An additional address of an instance, for example for another network or protocol. */
export interface TaggedAddress {
  /** The address. Any string is allowed, because some clients store a URL here. */
  readonly address: string;
  readonly port: number;
}

/** One instance of a service. Immutable: each change creates a new record. */
export interface ServiceRecord {
  /** The name of the service, as it was registered. Look-ups ignore letter case. */
  readonly service: string;
  /** The id of the instance, unique on its node. */
  readonly id: string;
  /** An IP address or host name. Empty if the instance uses the address of its node. */
  readonly address: string;
  /** The port, or 0 if the instance has no port. */
  readonly port: number;
  /** Strings by which clients can filter instances. */
  readonly tags: readonly string[];
  /** The metadata. A `Map` is safe for any key from the network, even `__proto__`. */
  readonly meta: ReadonlyMap<string, string>;
  /** The share of the load for this instance, relative to other instances. From 0 to 65,535. */
  readonly weight: number;
  /** The zone of the instance, for the strategy `zone-first`. Empty if it is not set. */
  readonly zone: string;
  readonly mode: ServiceMode;
  /** The health checks of the instance, with their current statuses. */
  readonly checks: readonly CheckSummary[];
  /** Additional addresses by name. */
  readonly taggedAddresses?: ReadonlyMap<string, TaggedAddress>;
  /** The load-balancing weight while the instance's status is `warning`. If absent, `weight` applies. */
  readonly warningWeight?: number;
  /** Consul's `EnableTagOverride`. Folkmoot stores the value, but does not act on it. */
  readonly enableTagOverride?: boolean;
  /** How long other nodes keep this instance while its node restarts, in milliseconds. Absent means 0. */
  readonly restartGraceMs?: number;
  /** Why this instance is in maintenance. The text may be empty. Absent if the instance is not in maintenance. */
  readonly maintenanceReason?: string;
  /** Why the instance's node is in maintenance. The text may be empty. Absent if the node is not in maintenance. */
  readonly nodeMaintenanceReason?: string;
  /** The worst status among the health checks of the node itself. Absent if all those checks pass. */
  readonly nodeHealth?: Exclude<CheckStatus, 'passing'>;
}

/** The prefix of the service ids that Folkmoot reserves for its internal records. */
export const reservedIdPrefix = '_folkmoot-';

/**
 * The service name and the id of the "node record". This record announces a node's own health checks and maintenance
 * state. The node publishes the record like a service, but the record is never resolved or listed as a service.
 */
export const nodeRecordService = '';
export const nodeRecordId = `${reservedIdPrefix}node`;

/** The latest result of a check, as `registry.outputs` returns it. */
export interface CheckOutput extends Pick<CheckSummary, 'name' | 'status'> {
  /** The kind of check, such as `http`, `tcp`, `grpc`, `script`, `ttl`, `function` or `event-loop`. */
  readonly kind: string;
  /** The latest output, truncated to the check's `outputBytesMax`. */
  readonly output: string;
  /** When the check last ran, in Unix milliseconds by its node's clock. `undefined` if it has not run yet. */
  readonly ranAt: number | undefined;
  /** The duration of the last run, in milliseconds. */
  readonly tookMs: number;
}

/** The worst status among the checks. Without checks, the status is `passing`. */
export function serviceStatus(checks: readonly CheckSummary[]): CheckStatus {
  if (checks.some(({ status }) => status === 'critical')) return 'critical';
  return checks.some(({ status }) => status === 'warning') ? 'warning' : 'passing';
}

/** The status of an instance: the worst status among its own checks and its node's checks. */
export function recordStatus({
  checks,
  nodeHealth,
}: Pick<ServiceRecord, 'checks' | 'nodeHealth'>): CheckStatus {
  const own = serviceStatus(checks);
  return nodeHealth === undefined || own === 'critical' ? own : nodeHealth;
}

/** The load-balancing weight of an instance, which depends on its current health status. */
export function weightOf(
  instance: Pick<ServiceRecord, 'weight' | 'warningWeight'> & { readonly status: CheckStatus },
): number {
  const { status, weight, warningWeight = weight } = instance;
  return status === 'warning' ? warningWeight : weight;
}

/** Converts the name of a service, tag or node to a key for case-insensitive comparison. */
export function nameKey(name: string): string {
  return name.toLowerCase();
}

/** Returns the key of the map `named` that matches `name` case-insensitively, or `name` if no key matches. */
export function spellingIn(named: ReadonlyMap<string, unknown>, name: string): string {
  if (named.has(name)) return name;
  const key = nameKey(name);
  for (const other of named.keys()) if (nameKey(other) === key) return other;
  return name;
}

export const serviceNameLengthMax = 255;
const serviceName = new RegExp(String.raw`^[^\p{Cc}\p{Cs}]{1,${serviceNameLengthMax}}$`, 'u');
/** Maximum weight of an instance. It is the largest weight that a DNS SRV record can carry. */
export const weightMax = 65_535;
/** Maximum length of an instance's address. The value is the limit for a host name in DNS. */
export const serviceAddressBytesMax = 253;
const serviceAddress = new RegExp(String.raw`^[\w.:%-]{0,${serviceAddressBytesMax}}$`);

/** Whether a string is a valid service name: 1 to 255 characters, without control characters. */
export function isServiceName(text: string): boolean {
  return serviceName.test(text);
}

/**
 * Whether a string is a valid instance address: an IP address, an ASCII host name, or empty. Characters with a special
 * meaning in URLs are refused, because users build URLs from the address.
 */
export function isServiceAddress(text: string): boolean {
  return serviceAddress.test(text);
}
