/** One instance of a service, as its owner announces it to the other servers. */

/** The status of a health check. The order is Consul's: from best to worst. */
export type CheckStatus = 'passing' | 'warning' | 'critical';

/**
 * The part of a check that is announced: what it is, and its status. The output stays with the owner
 * and is fetched on demand.
 */
export interface CheckSummary {
  /** Unique among the checks of one service instance. */
  readonly name: string;
  readonly status: CheckStatus;
  /** What kind of check it is, such as `http` or `ttl`. Nodes before 0.3.0 do not say. */
  readonly kind?: string;
  /** Unique among the checks of its node. Absent if it equals the name. */
  readonly id?: string;
  /** A name for people. */
  readonly title?: string;
  readonly notes?: string;
}

/**
 * Whether the owner wants the instance to be used: `draining` and `maintenance` instances are not
 * resolved, whatever their checks say.
 */
export type ServiceMode = 'serving' | 'draining' | 'maintenance';

/** A further address of an instance, such as the one for another network or protocol. */
export interface TaggedAddress {
  /** Any string: some clients put a URL here. */
  readonly address: string;
  readonly port: number;
}

/** One instance of a service. Immutable: each change creates a new record. */
export interface ServiceRecord {
  /** The service's name as it was written. It is found in any letter case. */
  readonly service: string;
  /** Unique among the services of one node. */
  readonly id: string;
  /** An IP address or host name; empty: the address of the node itself. */
  readonly address: string;
  /** 0: it has no port. */
  readonly port: number;
  readonly tags: readonly string[];
  /** A `Map`, because the keys come from the network. */
  readonly meta: ReadonlyMap<string, string>;
  /** The share of the load for this instance, relative to the others; 0 … 65,535. */
  readonly weight: number;
  /** The zone of the instance, for a choice that prefers the same zone; empty: unknown. */
  readonly zone: string;
  readonly mode: ServiceMode;
  readonly checks: readonly CheckSummary[];
  /** Further addresses by name. */
  readonly taggedAddresses?: ReadonlyMap<string, TaggedAddress>;
  /** The weight while its status is `warning`. Absent: the same as `weight`. */
  readonly warningWeight?: number;
  /** Consul's field of this name. It is only shown. */
  readonly enableTagOverride?: boolean;
  /** How long it is kept while the process of its node restarts. Absent: it ends with that process. */
  readonly restartGraceMs?: number;
  /** Present while this service is in maintenance; empty if no reason was given. */
  readonly maintenanceReason?: string;
  /** Present while its whole node is in maintenance; empty if no reason was given. */
  readonly nodeMaintenanceReason?: string;
  /** The worst status among the checks of its node. Absent while they all pass. */
  readonly nodeHealth?: Exclude<CheckStatus, 'passing'>;
}

/** What the ids of Folkmoot's own entries in the catalogue begin with. */
export const reservedIdPrefix = '_folkmoot-';

/**
 * The checks and the maintenance of a node travel as one more record, with this service name and this
 * id. It is not a service: nothing resolves or lists it.
 */
export const nodeRecordService = '';
export const nodeRecordId = `${reservedIdPrefix}node`;

/** The latest result of a check, kept at its owner. */
export interface CheckOutput extends Pick<CheckSummary, 'name' | 'status'> {
  /** What kind of check: `http`, `tcp`, `grpc`, `script`, `ttl`, `function`, `event-loop`. */
  readonly kind: string;
  /** Its latest output, truncated to `checkOutputBytesMax`. */
  readonly output: string;
  /** When it last ran, in milliseconds of the owner's clock; `undefined`: not yet. */
  readonly ranAt: number | undefined;
  /** The duration of that run in milliseconds. */
  readonly tookMs: number;
}

/** The status of an instance: the worst of its checks; without any it is passing. */
export function serviceStatus(checks: readonly CheckSummary[]): CheckStatus {
  if (checks.some(({ status }) => status === 'critical')) return 'critical';
  return checks.some(({ status }) => status === 'warning') ? 'warning' : 'passing';
}

/** The status of an instance: the worst of its own checks and those of its node. */
export function recordStatus({
  checks,
  nodeHealth,
}: Pick<ServiceRecord, 'checks' | 'nodeHealth'>): CheckStatus {
  const own = serviceStatus(checks);
  return nodeHealth === undefined || own === 'critical' ? own : nodeHealth;
}

/** The weight that an instance has in its present status. */
export function weightOf(
  instance: Pick<ServiceRecord, 'weight' | 'warningWeight'> & { readonly status: CheckStatus },
): number {
  const { status, weight, warningWeight = weight } = instance;
  return status === 'warning' ? warningWeight : weight;
}

/** What names of services, tags and nodes are compared by, so that their letter case does not matter. */
export function nameKey(name: string): string {
  return name.toLowerCase();
}

/** A name as it is written among the keys of a map; the name itself if it is not there in any letter case. */
export function spellingIn(named: ReadonlyMap<string, unknown>, name: string): string {
  if (named.has(name)) return name;
  const key = nameKey(name);
  for (const other of named.keys()) if (nameKey(other) === key) return other;
  return name;
}

/** Maximum number of characters in the name of a service. */
export const serviceNameLengthMax = 255;
const serviceName = new RegExp(String.raw`^[^\p{Cc}\p{Cs}]{1,${serviceNameLengthMax}}$`, 'u');
/** What the weight of a DNS record can say. */
export const weightMax = 65_535;
/** Maximum length of a host name in DNS. */
export const serviceAddressBytesMax = 253;
const serviceAddress = new RegExp(String.raw`^[\w.:%-]{0,${serviceAddressBytesMax}}$`);

/** Whether a string can name a service: as in Consul nearly any can, but none with a control character. */
export function isServiceName(text: string): boolean {
  return serviceName.test(text);
}

/**
 * Whether a text can be the address of an instance: an IP address (also with a zone), a host name
 * in ASCII, or empty. Characters with a meaning in URLs are refused, because users build URLs from
 * the address.
 */
export function isServiceAddress(text: string): boolean {
  return serviceAddress.test(text);
}
