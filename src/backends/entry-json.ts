/**
 * An entry as JSON, for servers that store texts. The layout is documented in docs/BACKENDS.md; others may write
 * it too, and leave out what they do not know.
 */

import type {
  CheckOutput,
  CheckSummary,
  ServiceMode,
  ServiceRecord,
  TaggedAddress,
} from '../model/service.ts';
import { isServiceAddress, weightMax } from '../model/service.ts';
import { isOfNode, withNodeHealth, writtenChecks } from '../model/service-node-check.ts';
import { timerMsMax } from '../model/timer.ts';
import type { Entry } from './backend.ts';

type Json = Readonly<Record<string, unknown>>;

interface StoredCheck {
  readonly summary: CheckSummary;
  readonly output: CheckOutput;
}

/** What is stored of an entry. Its version is that of the server. */
export interface StoredEntry extends Omit<
  ServiceRecord,
  'port' | 'meta' | 'checks' | 'taggedAddresses' | 'nodeHealth'
> {
  readonly node: string;
  readonly epoch: number;
  readonly ttlMs?: number;
  /** `null` if it has none: releases before 0.3.0 would connect to port 0, but pass over this. */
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

/** Returns the entry if the value has the name of a service, an address and a port. */
export function fromStored(value: unknown, version: number): Entry | undefined {
  const stored = objectOf(value);
  const { service, address, node, id, epoch, weight, zone, mode } = stored;
  const isOurs = isNamed(node) && isNamed(id) && isWhole(epoch, Number.MAX_SAFE_INTEGER);
  const port = isOurs && stored['port'] === null ? 0 : stored['port'];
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
      ...laterFields(stored),
    }),
    epoch: isOurs ? epoch : 0,
    version,
    isAlive: true,
    ...ttlOf(stored['ttlMs']),
    outputs: checks.map(({ output }) => output).filter((output) => !isOfNode(output)),
  };
}

/** The TTL of an entry, if the stored value is one. */
export function ttlOf(ttlMs: unknown): Pick<Entry, 'ttlMs'> {
  return isWhole(ttlMs, timerMsMax) && ttlMs > 0 ? { ttlMs } : {};
}

/** Why {@link fromStored} returns nothing. */
export const noInstanceReason = 'it is not JSON with a service, an address and a port';

/** Whether the stored text is that of a newer process than the one that wrote the entry under the same key. */
export function isOfNewerProcess(text: string, { node, epoch }: Entry): boolean {
  const stored = fromStored(parseJson(text), 0);
  return stored?.node === node && stored.epoch > epoch;
}

/** The fields that came with 0.3.0, as far as a stored value has them. */
export function laterFields(stored: Json): Partial<ServiceRecord> {
  const { warningWeight, restartGraceMs, enableTagOverride } = stored;
  const { maintenanceReason, nodeMaintenanceReason } = stored;
  const taggedAddresses = new Map<string, TaggedAddress>();
  for (const [name, tagged] of Object.entries(objectOf(stored['taggedAddresses']))) {
    const { address, port = 0 } = objectOf(tagged);
    if (isText(address) && isPort(port)) taggedAddresses.set(name, { address, port });
  }
  return {
    ...(taggedAddresses.size > 0 && { taggedAddresses }),
    ...(isWhole(warningWeight, weightMax) && { warningWeight }),
    ...(isWhole(restartGraceMs, timerMsMax) && restartGraceMs > 0 && { restartGraceMs }),
    ...(enableTagOverride === true && { enableTagOverride }),
    ...(isText(maintenanceReason) && { maintenanceReason }),
    ...(isText(nodeMaintenanceReason) && { nodeMaintenanceReason }),
  };
}

/** What a stored check says about itself, beside its name and status. */
export function checkDetails({ kind, id, title, notes }: Json): Partial<CheckSummary> {
  const said = Object.entries({ kind, id, title, notes }).filter(([, value]) => isNamed(value));
  return Object.fromEntries(said);
}

/** Parses JSON that others may have written. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The value if it is an object, else an empty one. */
export function objectOf(value: unknown): Json {
  return typeof value === 'object' && value !== null ? (value as Json) : {};
}

export function isPort(value: unknown): value is number {
  return isWhole(value, 65_535);
}

export function isUsableAddress(value: unknown): value is string {
  return isNamed(value) && isServiceAddress(value);
}

/** Metadata, of which numbers and truth values are taken as their texts. */
export function metaOf(value: unknown): ReadonlyMap<string, string> {
  const isSimple = (one: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof one);
  if (Array.isArray(value)) return new Map();
  const pairs = Object.entries(objectOf(value)).filter(([, one]) => isSimple(one));
  return new Map(pairs.map(([key, one]) => [key, String(one)]));
}

/** Names are unique among the checks of an instance. */
function checksOf(value: unknown): readonly StoredCheck[] {
  const checks = new Map<string, StoredCheck>();
  for (const stored of listOf(value).map(objectOf)) {
    const { name, status: said, kind, output, ranAt, tookMs } = stored;
    if (!isNamed(name)) continue;
    const status = said === 'passing' || said === 'warning' ? said : 'critical';
    checks.set(name, {
      summary: { name, status, ...checkDetails(stored) },
      output: {
        name,
        status,
        kind: isText(kind) ? kind : '',
        output: isText(output) ? output : '',
        ranAt: typeof ranAt === 'number' ? ranAt : undefined,
        tookMs: typeof tookMs === 'number' ? tookMs : 0,
      },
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
