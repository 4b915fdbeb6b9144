/**
 * Converts entries to and from JSON, for etcd and ZooKeeper. docs/reference/BACKENDS.md describes the format. Other
 * software can also write entries in this format. Most fields are therefore optional.
 */

import type {
  CheckOutput,
  CheckSummary,
  ServiceMode,
  ServiceRecord,
  TaggedAddress,
} from '../../model/services/service.ts';
import { isServiceAddress, weightMax } from '../../model/services/service.ts';
import {
  isOfNode,
  withNodeHealth,
  writtenChecks,
} from '../../model/services/service-node-check.ts';
import { definedFields } from '../../utils/every-field.ts';
import type { OptionalKey } from '../../utils/every-field.ts';
import { timerMsMax } from '../../utils/timer.ts';
import type { Entry } from '../backend.ts';

type Json = Readonly<Record<string, unknown>>;

interface StoredCheck {
  readonly summary: CheckSummary;
  readonly output: CheckOutput;
}

/** The JSON form of an entry. It has no version, because the server tracks versions itself. */
export interface StoredEntry extends Omit<
  ServiceRecord,
  'port' | 'meta' | 'checks' | 'taggedAddresses' | 'nodeHealth'
> {
  readonly node: string;
  readonly epoch: number;
  readonly ttlMs?: number;
  /** The port, or `null` if the service has none. Other software that reads the entry could try to connect to a 0. */
  readonly port: number | null;
  readonly meta: Readonly<Record<string, string>>;
  readonly checks: readonly (CheckSummary & CheckOutput)[];
  readonly taggedAddresses?: Readonly<Record<string, TaggedAddress>>;
}

export function toStored({ node, epoch, ttlMs, record, outputs }: Entry): StoredEntry {
  const {
    service,
    id,
    address,
    port,
    meta,
    taggedAddresses,
    nodeHealth: _asCheck,
    ...rest
  } = record;
  const checks = writtenChecks(record).map((check) => {
    const none = { kind: '', output: '', ranAt: undefined, tookMs: 0 };
    return { ...none, ...outputs.find(({ name }) => name === check.name), ...check };
  });
  const place = { service, node, id, epoch, address, port: port === 0 ? null : port };
  const tagged = taggedAddresses && { taggedAddresses: Object.fromEntries(taggedAddresses) };
  return { ...place, ...rest, meta: Object.fromEntries(meta), checks, ...tagged, ...ttlOf(ttlMs) };
}

/** Parses a stored entry. Returns `undefined` if the service name, the address or the port is missing. */
export function fromStored(value: unknown, version: number): Entry | undefined {
  const stored = objectOf(value);
  const { service, address, node, id, epoch, weight, zone, mode } = stored;
  const isFolkmoot = isNamed(node) && isNamed(id) && isWhole(epoch, Number.MAX_SAFE_INTEGER);
  const port = isFolkmoot && stored['port'] === null ? 0 : stored['port'];
  if (!isNamed(service) || !isUsableAddress(address) || !isPort(port)) return undefined;
  const checks = checksOf(stored['checks']);
  return {
    node: isNamed(node) ? node : address,
    record: withNodeHealth({
      service,
      id: isNamed(id) ? id : `${service} ${port}`,
      address,
      port,
      tags: listOf(stored['tags']).filter(isText),
      meta: metaOf(stored['meta']),
      weight: isWhole(weight, weightMax) ? weight : 1,
      zone: isText(zone) ? zone : '',
      mode: isMode(mode) ? mode : 'serving',
      checks: checks.map(({ summary }) => summary),
      ...optionalFields(stored),
    }),
    epoch: isFolkmoot ? epoch : 0,
    version,
    isAlive: true,
    ...ttlOf(stored['ttlMs']),
    outputs: checks.map(({ output }) => output).filter((output) => !isOfNode(output)),
  };
}

/** Returns `{ ttlMs }` if the stored value is a valid TTL, and `{}` otherwise. */
export function ttlOf(ttlMs: unknown): Pick<Entry, 'ttlMs'> {
  return isWhole(ttlMs, timerMsMax) && ttlMs > 0 ? { ttlMs } : {};
}

/** The explanation that appears in the log when {@link fromStored} rejects an entry. */
export const noInstanceReason = 'it is not JSON with a service, an address and a port';

/** Whether the entry in `text` was written by a later process that uses the same `node` name. */
export function isOfNewerProcess(text: string, { node, epoch }: Entry): boolean {
  const stored = fromStored(jsonOrUndefined(text), 0);
  return stored?.node === node && stored.epoch > epoch;
}

/** The optional fields of a record, except `nodeHealth`, which is stored as a check. */
export type OptionalField = Exclude<OptionalKey<ServiceRecord>, 'nodeHealth'>;

/** Reads the optional fields of a stored service. A field that is missing or invalid is left out. */
export function optionalFields(stored: Json): Partial<ServiceRecord> {
  const { warningWeight, restartGraceMs, enableTagOverride } = stored;
  const { maintenanceReason, nodeMaintenanceReason } = stored;
  const taggedAddresses = new Map<string, TaggedAddress>();
  for (const [name, tagged] of Object.entries(objectOf(stored['taggedAddresses']))) {
    const { address, port = 0 } = objectOf(tagged);
    if (isText(address) && isPort(port)) taggedAddresses.set(name, { address, port });
  }
  return definedFields<Pick<ServiceRecord, OptionalField>>({
    taggedAddresses: taggedAddresses.size > 0 ? taggedAddresses : undefined,
    warningWeight: isWhole(warningWeight, weightMax) ? warningWeight : undefined,
    restartGraceMs:
      isWhole(restartGraceMs, timerMsMax) && restartGraceMs > 0 ? restartGraceMs : undefined,
    enableTagOverride: enableTagOverride === true || undefined,
    maintenanceReason: isText(maintenanceReason) ? maintenanceReason : undefined,
    nodeMaintenanceReason: isText(nodeMaintenanceReason) ? nodeMaintenanceReason : undefined,
  });
}

/** Reads the optional fields of a stored check. */
export function checkDetails({ kind, id, title, notes }: Json): Partial<CheckSummary> {
  const given = Object.entries({ kind, id, title, notes }).filter(([, value]) => isNamed(value));
  return Object.fromEntries(given);
}

/** Parses JSON, or returns `undefined` if the text is invalid. Other software might have written invalid JSON. */
export function jsonOrUndefined(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns the value if it is an object or an array, and `{}` otherwise. */
export function objectOf(value: unknown): Json {
  return typeof value === 'object' && value !== null ? (value as Json) : {};
}

export function isPort(value: unknown): value is number {
  return isWhole(value, 65_535);
}

export function isUsableAddress(value: unknown): value is string {
  return isNamed(value) && isServiceAddress(value);
}

/** Reads metadata. Keeps strings, converts numbers and booleans to strings, and drops all other values. */
export function metaOf(value: unknown): ReadonlyMap<string, string> {
  const isSimple = (one: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof one);
  if (Array.isArray(value)) return new Map();
  const pairs = Object.entries(objectOf(value)).filter(([, one]) => isSimple(one));
  return new Map(pairs.map(([key, one]) => [key, String(one)]));
}

/** Parses the stored health checks. If several checks have the same name, the last one wins. */
function checksOf(value: unknown): readonly StoredCheck[] {
  const checks = new Map<string, StoredCheck>();
  for (const stored of listOf(value).map(objectOf)) {
    const { name, status: given, kind, output, ranAt, tookMs } = stored;
    if (!isNamed(name)) continue;
    const status = given === 'passing' || given === 'warning' ? given : 'critical';
    checks.set(name, {
      summary: { name, status, ...checkDetails(stored) },
      output: {
        name,
        status,
        kind: isText(kind) ? kind : '',
        output: isText(output) ? output : '',
        ranAt: typeof ranAt === 'number' ? ranAt : undefined,
        tookMs: typeof tookMs === 'number' ? tookMs : 0,
      } satisfies Required<CheckOutput>,
    });
  }
  return [...checks.values()];
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

function isNamed(value: unknown): value is string {
  return isText(value) && value !== '';
}

function isWhole(value: unknown, max: number): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= max;
}

function isMode(value: unknown): value is ServiceMode {
  return value === 'serving' || value === 'draining' || value === 'maintenance';
}
