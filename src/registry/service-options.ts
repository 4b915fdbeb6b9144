/** Parses services as users register them. */

import { isIPv6 } from 'node:net';

import { summaryOf } from '../checks/check-spec.ts';
import type { CheckSpec } from '../checks/check-spec.ts';
import {
  isServiceAddress,
  nodeRecordId,
  nodeRecordService,
  reservedIdPrefix,
  serviceAddressBytesMax,
  weightMax,
} from '../model/service.ts';
import type { ServiceMode, ServiceRecord, TaggedAddress } from '../model/service.ts';
import { timerMsMax } from '../model/timer.ts';
import { parseBoolean, parseInteger } from '../model/parse-option.ts';
import { isWildcard, optionError, parseChoice, refuseUnknown } from '../node/option-values.ts';
import { serviceRecordBytes } from '../wire/service-record.ts';
import type { CheckInput } from './check-input.ts';
import { resolveChecks } from './check-options.ts';
import type { ResolvedChecks } from './check-options.ts';
import { parseZone } from './registry-options.ts';
import type { RegistryLimits } from './registry-options.ts';
import type { ServiceMeta } from './service-definition.ts';
import { isObject, isText, limitError, parseServiceName, parseTexts } from './service-values.ts';
import { portMax } from '../model/default-ports.ts';

/** A service to register. */
export interface ServiceInput {
  /** The name, at most 255 characters. It is shown as written, and found in any letter case. */
  readonly service: string;
  /** Unique on this node: give one to offer a service twice. Default: the name. */
  readonly id?: string;
  /** The IP address or host name by which others reach it. Default: that of the node. */
  readonly address?: string;
  /** The port on which it listens. Default 0: it has none, and clients pass over it. */
  readonly port?: number;
  /** Further addresses by name, such as `{ wan: { address, port } }`. Default: none. */
  readonly taggedAddresses?: Readonly<Record<string, TaggedAddress>>;
  /** Strings by which it can be selected. They keep their order. Default: none. */
  readonly tags?: readonly string[];
  /** Texts by name, for the callers of the service. Default: none. */
  readonly meta?: ServiceMeta;
  /** The share of work it should get, to the strategies that look at it. Default 1. */
  readonly weight?: number;
  /** Its weight while its status is `warning`. Default: `weight`. */
  readonly warningWeight?: number;
  /** Where it is, for `zone-first`. Default: the registry's. */
  readonly zone?: string;
  /**
   * Its health checks: the worst one decides. Default: none; then it is as healthy as its node.
   * More: docs/CHECKS.md.
   */
  readonly checks?: readonly CheckInput[];
  /** `'serving'`, `'maintenance'` or `'draining'`, in which it begins. Default `'serving'`. */
  readonly mode?: ServiceMode;
  /**
   * How long other nodes keep it while the process of its node restarts. Default 0. More: docs/REGISTRY.md#when-a-node-restarts.
   */
  readonly restartGraceMs?: number;
  /** Consul's field of this name. It is shown on all nodes, and has no effect. Default `false`. */
  readonly enableTagOverride?: boolean;
}

/** The checks of a node itself, and whether it is in maintenance. */
export type NodeRecordInput = Pick<ServiceInput, 'checks' | 'mode'>;

/** A service with checked options: the record that other nodes get, and the checks that run here. */
export interface ResolvedService extends ResolvedChecks {
  readonly record: Omit<ServiceRecord, 'checks'>;
}

/** The limits for a service, and the defaults of its options. */
export interface ServiceSetting {
  /** Appended to each id. */
  readonly idSuffix?: string;
  readonly zone: string;
  readonly limits: RegistryLimits;
  /** The advertised address of the node, without its port. */
  readonly nodeAddress: string;
}

export const serviceModes: readonly ServiceMode[] = ['serving', 'draining', 'maintenance'];

/** The defaults of all options that have one of their own; the compiler reports an option that is missing. */
export const serviceDefaults: Required<Omit<ServiceInput, 'service' | 'id' | 'warningWeight'>> =
  Object.freeze({
    address: '',
    port: 0,
    taggedAddresses: {},
    tags: [],
    meta: {},
    weight: 1,
    /** In place of the registry's zone. */
    zone: '',
    checks: [],
    mode: 'serving',
    restartGraceMs: 0,
    enableTagOverride: false,
  });

const portRule = { min: 0, max: portMax };
const weightRule = { min: 0, max: weightMax };

/** The options that `update` can change. */
export const changeableOptions: readonly string[] = [
  ...Object.keys(serviceDefaults),
  'warningWeight',
];

/** @throws FolkmootError `ERR_OPTION`, `ERR_SERVICE_LIMIT`. */
export function resolveService(input: ServiceInput, setting: ServiceSetting): ResolvedService {
  if (typeof input !== 'object' || input === null) {
    throw optionError('service', input, "Give what to register: { service: 'log', port: 8080 }.");
  }
  refuseUnknown('', input, ['service', 'id', ...changeableOptions]);
  const service = parseServiceName(input.service);
  return resolveRecord({ service, id: parseId(input.id ?? service, setting) }, input, setting);
}

/** @throws FolkmootError as {@link resolveService}. */
export function resolveNodeRecord(
  input: NodeRecordInput,
  setting: ServiceSetting,
): ResolvedService {
  const names = { service: nodeRecordService, id: nodeRecordId + (setting.idSuffix ?? '') };
  return resolveRecord(names, input, setting);
}

function resolveRecord(
  names: Pick<ServiceRecord, 'service' | 'id'>,
  input: Partial<ServiceInput>,
  { limits, nodeAddress, zone }: ServiceSetting,
): ResolvedService {
  const given = { ...serviceDefaults, zone, ...givenIn(input) };
  const port = parseInteger('port', given.port, portRule);
  const address = parseAddress(given.address);
  const record = {
    ...names,
    address,
    port,
    tags: parseServiceTags(given.tags, limits),
    meta: parseMeta(given.meta, limits),
    weight: parseInteger('weight', given.weight, weightRule),
    zone: parseZone('zone', given.zone),
    mode: parseChoice('mode', given.mode, serviceModes),
    ...optionalFields(given),
  };
  const own = { address: address === '' ? nodeAddress : address, port };
  const checks = resolveChecks(given.checks, own, limits);
  demandSize({ ...record, checks: checks.specs.map(asCritical) }, limits);
  return { record, ...checks };
}

/** The fields that a record has only if they say something. */
function optionalFields(given: typeof serviceDefaults & Pick<ServiceInput, 'warningWeight'>) {
  const { warningWeight } = given;
  const taggedAddresses = parseTaggedAddresses(given.taggedAddresses);
  const restartGraceMs = parseInteger('restartGraceMs', given.restartGraceMs, {
    min: 0,
    max: timerMsMax,
  });
  const enableTagOverride = parseBoolean('enableTagOverride', given.enableTagOverride);
  return {
    ...(taggedAddresses.size > 0 && { taggedAddresses }),
    ...(warningWeight !== undefined && {
      warningWeight: parseInteger('warningWeight', warningWeight, weightRule),
    }),
    ...(restartGraceMs > 0 && { restartGraceMs }),
    ...(enableTagOverride && { enableTagOverride }),
  };
}

/** The options that have a value: `null`, as JSON has it, counts as left out too. */
function givenIn(input: Partial<ServiceInput>): Partial<ServiceInput> {
  const given = Object.entries(input).filter(([, value]) => value !== undefined && value !== null);
  return Object.fromEntries(given);
}

function parseId(id: unknown, { limits, idSuffix = '' }: ServiceSetting): string {
  const { serviceIdBytesMax: max } = limits;
  if (!isText(id) || id === '') throw optionError('id', id, 'Give a text that is not empty.');
  if (id.startsWith(reservedIdPrefix)) {
    throw optionError('id', id, `Ids that begin with '${reservedIdPrefix}' are reserved.`);
  }
  const value = Buffer.byteLength(id + idSuffix);
  if (value > max) throw limitError('serviceIdBytesMax', { value, max }, 'Give a shorter id.');
  return id + idSuffix;
}

function parseAddress(address: unknown): string {
  const isOne = isText(address) && address.length <= serviceAddressBytesMax;
  if (!isOne || !isServiceAddress(address) || (address.includes(':') && !isIPv6(address))) {
    throw optionError('address', address, 'Give an IP address or a host name, without a port.');
  }
  // A server can listen on a wildcard, but clients that connect to it reach their own machine.
  if (!isWildcard(address)) return address;
  const remedy = 'Nobody can be reached there. Leave it out for the address of the node.';
  throw optionError('address', address, remedy);
}

function parseTaggedAddresses(input: unknown): ReadonlyMap<string, TaggedAddress> {
  const remedy = "Give addresses by name, such as { wan: { address: 'example.com', port: 443 } }.";
  if (!isObject(input)) throw optionError('taggedAddresses', input, remedy);
  const addresses = new Map<string, TaggedAddress>();
  for (const [name, tagged] of Object.entries(input)) {
    const option = `taggedAddresses.${name}`;
    if (!isText(name) || !isObject(tagged)) throw optionError(option, tagged, remedy);
    refuseUnknown(option, tagged, ['address', 'port']);
    const { address, port = 0 } = tagged;
    if (!isText(address)) throw optionError(`${option}.address`, address, 'Give a string.');
    addresses.set(name, { address, port: parseInteger(`${option}.port`, port, portRule) });
  }
  return addresses;
}

function parseServiceTags(tags: unknown, { tagsMax: max }: RegistryLimits): readonly string[] {
  if (!Array.isArray(tags)) throw optionError('tags', tags, "Give a list, such as ['v2'].");
  if (tags.length > max)
    throw limitError('tagsMax', { value: tags.length, max }, 'Give fewer tags.');
  return Array.from(tags, (tag: unknown, index) => {
    if (isText(tag)) return tag;
    throw optionError(`tags[${index}]`, tag, 'Give a string.');
  });
}

function parseMeta(
  input: unknown,
  { metaBytesMax: max }: RegistryLimits,
): ReadonlyMap<string, string> {
  const meta = new Map(Object.entries(parseTexts('meta', input)));
  let value = 0;
  for (const [key, text] of meta) value += Buffer.byteLength(key) + Buffer.byteLength(text);
  if (value <= max) return meta;
  const remedy = 'Store larger data elsewhere, and put its location into the metadata.';
  throw limitError('metaBytesMax', { value, max }, remedy);
}

/** Any status will do to measure a record: it is encoded in one byte. */
function asCritical(spec: CheckSpec): ServiceRecord['checks'][number] {
  return summaryOf(spec, 'critical');
}

function demandSize(record: ServiceRecord, { recordBytesMax: max }: RegistryLimits): void {
  const value = serviceRecordBytes(record);
  if (value <= max) return;
  const remedy = 'Shorten its tags, its metadata, or the names and notes of its checks.';
  throw limitError('recordBytesMax', { value, max }, remedy);
}
