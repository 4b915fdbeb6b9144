/** Validates the options of a service that a user registers. */

import { isIPv6 } from 'node:net';

import { summaryOf } from '../../checks/check-spec.ts';
import { definedFields } from '../../utils/every-field.ts';
import type { NoFields } from '../../utils/every-field.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { optionError } from '../../options/option-error.ts';
import type { OptionNaming } from '../../options/option-name.ts';
import {
  isServiceAddress,
  nodeRecordId,
  nodeRecordService,
  reservedIdPrefix,
  serviceAddressBytesMax,
  weightMax,
} from '../../model/services/service.ts';
import type { ServiceMode, ServiceRecord, TaggedAddress } from '../../model/services/service.ts';
import { timerMsMax } from '../../utils/timer.ts';
import {
  boolean,
  choice,
  duration,
  integer,
  listOf,
  nullable,
  parseOptions,
  readOptions,
  wholeNumber,
} from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { isWildcard } from '../../node/options/option-values.ts';
import { serviceRecordBytes } from '../../wire/service-record.ts';
import type { CheckInput } from './check-input.ts';
import { resolveChecks } from './check-options.ts';
import type { ResolvedChecks } from './check-options.ts';
import { parseZone } from './registry-options.ts';
import type { RegistryLimits } from './registry-options.ts';
import type { ServiceMeta } from '../service-definition.ts';
import {
  assertWithin,
  isText,
  parseServiceName,
  parseString,
  parseTexts,
} from './service-values.ts';
import { portMax } from '../../model/addresses/default-ports.ts';
import { isObject } from '../../utils/is-object.ts';

/** The options of a service to register. */
export interface ServiceInput {
  /** The name of the service, with up to 255 characters. Look-ups ignore letter case. Default: none; it is required. */
  readonly service: string;
  /**
   * An id that is unique on this node. You need it to register several instances of one service. Default: the service
   * name.
   */
  readonly id?: string;
  /** The IP address or host name that clients connect to. Default: the node's address. */
  readonly address?: string;
  /**
   * The port that clients connect to, or 0 if the service has no port. Folkmoot's clients skip instances without a
   * port. Default 0.
   */
  readonly port?: number;
  /** Additional addresses by name, such as `{ wan: { address, port } }`. Default: none. */
  readonly taggedAddresses?: Readonly<Record<string, TaggedAddress>>;
  /** Strings by which clients can filter instances. Their order is preserved. Default: none. */
  readonly tags?: readonly string[];
  /** String keys and values that clients can read. Default: none. */
  readonly meta?: ServiceMeta;
  /**
   * The relative share of requests for this instance, under the strategies `load-aware`, `weighted` and
   * `rendezvous`. It is an integer from 0 to 65,535. Default 1.
   */
  readonly weight?: number;
  /** The weight while the instance's status is `warning`. Default: the value of `weight`. */
  readonly warningWeight?: number;
  /** The zone of the instance, for the strategy `zone-first`. Default: the registry's zone. */
  readonly zone?: string;
  /**
   * The health checks of the instance. The worst check determines the instance's status. An instance without checks is
   * as healthy as its node. Default: none. More: docs/reference/CHECKS.md.
   */
  readonly checks?: readonly CheckInput[];
  /** The initial mode: `'serving'`, `'maintenance'` or `'draining'`. Default `'serving'`. */
  readonly mode?: ServiceMode;
  /**
   * How long other nodes keep listing the instance while this node restarts, in milliseconds. Default 0. More:
   * docs/reference/REGISTRY.md#when-a-node-restarts.
   */
  readonly restartGraceMs?: number;
  /** Consul's `EnableTagOverride`, which Folkmoot stores but does not act on. Default `false`. */
  readonly enableTagOverride?: boolean;
}

/** The options for the node itself: the node's own checks and its maintenance mode. */
export type NodeRecordInput = Pick<ServiceInput, 'checks' | 'mode'>;

/** A validated service: the record that other nodes get, and the checks that run on this node. */
export interface ResolvedService extends ResolvedChecks {
  readonly record: Omit<ServiceRecord, 'checks'>;
}

/** The settings for validating a service: the registry's limits, and the defaults of the service's options. */
export interface ServiceSetting {
  /** A suffix for each service id. It keeps the ids unique if several processes share the node. */
  readonly idSuffix?: string;
  readonly zone: string;
  readonly limits: RegistryLimits & OptionNaming;
  /** The IP address that the node advertises to other members. */
  readonly nodeAddress: string;
}

const portRule = { min: 0, max: portMax };
const weightRule = { min: 0, max: weightMax };

const taggedAddressOptions = {
  address: { parse: parseString },
  port: integer(0, portRule),
} satisfies OptionTable<TaggedAddress>;

const serviceOptions = {
  port: integer(0, portRule),
  address: { initial: '', parse: parseAddress },
  taggedAddresses: { initial: {}, parse: parseTaggedAddresses },
  tags: { initial: [], parse: listOf(parseString, "Give a list, such as ['v2'].") },
  meta: { initial: {}, parse: (option, meta) => new Map(Object.entries(parseTexts(option, meta))) },
  weight: integer(1, weightRule),
  warningWeight: { parse: nullable(wholeNumber(weightRule)) },
  zone: { parse: nullable(parseZone) },
  // `resolveChecks` validates the checks, because they depend on the address and the port.
  checks: { initial: [], parse: (_, checks) => checks },
  mode: choice<ServiceMode>('serving', ['serving', 'draining', 'maintenance']),
  restartGraceMs: duration(0, { min: 0, max: timerMsMax }),
  enableTagOverride: boolean(false),
} satisfies OptionTable<Omit<ServiceInput, 'service' | 'id'>>;

/** The options that `update` can change. */
export const changeableOptions: readonly string[] = Object.keys(serviceOptions);

export const knownServiceOptions: readonly string[] = ['service', 'id', ...changeableOptions];

/** @throws FolkmootError `ERR_OPTION`, `ERR_SERVICE_LIMIT`. */
export function resolveService(input: ServiceInput, setting: ServiceSetting): ResolvedService {
  if (typeof input !== 'object' || input === null) {
    throw optionError('service', input, "Give what to register: { service: 'log', port: 8080 }.");
  }
  refuseUnknown('', input, knownServiceOptions);
  const service = parseServiceName(input.service);
  return resolveRecord({ service, id: parseId(input.id ?? service, setting) }, input, setting);
}

/** @throws FolkmootError the same errors as {@link resolveService}. */
export function resolveNodeRecord(
  input: NodeRecordInput,
  setting: ServiceSetting,
): ResolvedService {
  const names = { service: nodeRecordService, id: nodeRecordId + (setting.idSuffix ?? '') };
  return resolveRecord(names, input, setting);
}

type SetWhileRunning = 'checks' | 'nodeHealth' | 'maintenanceReason' | 'nodeMaintenanceReason';

function resolveRecord(
  { service, id }: Pick<ServiceRecord, 'service' | 'id'>,
  input: Partial<ServiceInput>,
  { limits, nodeAddress, zone: registryZone }: ServiceSetting,
): ResolvedService {
  const given = readOptions(serviceOptions, input);
  const {
    address,
    port,
    tags,
    meta,
    weight,
    zone,
    mode,
    taggedAddresses,
    warningWeight,
    restartGraceMs,
    enableTagOverride,
    checks: givenChecks,
    ...uncopied
  } = given;
  void (uncopied satisfies NoFields);
  assertLimits(tags, meta, limits);
  const record = definedFields<Omit<ServiceRecord, SetWhileRunning>>({
    service,
    id,
    address,
    port,
    tags,
    meta,
    weight,
    zone: zone ?? registryZone,
    mode,
    // A record omits these fields if they have their defaults.
    taggedAddresses: taggedAddresses.size > 0 ? taggedAddresses : undefined,
    warningWeight,
    restartGraceMs: restartGraceMs > 0 ? restartGraceMs : undefined,
    enableTagOverride: enableTagOverride || undefined,
  });
  const own = { address: address === '' ? nodeAddress : address, port };
  const checks = resolveChecks(givenChecks, own, limits);
  const remedy = 'Shorten its tags, its metadata, or the names and notes of its checks.';
  assertWithin(limits, 'recordBytesMax', recordBytesOf({ record, ...checks }), remedy);
  return { record, ...checks };
}

function parseId(id: unknown, { limits, idSuffix = '' }: ServiceSetting): string {
  if (!isText(id) || id === '') throw optionError('id', id, 'Give a string that is not empty.');
  if (id.startsWith(reservedIdPrefix)) {
    throw optionError('id', id, `Ids that begin with '${reservedIdPrefix}' are reserved.`);
  }
  assertWithin(limits, 'serviceIdBytesMax', Buffer.byteLength(id + idSuffix), 'Give a shorter id.');
  return id + idSuffix;
}

function parseAddress(option: string, address: unknown): string {
  const isOne = isText(address) && address.length <= serviceAddressBytesMax;
  if (!isOne || !isServiceAddress(address) || (address.includes(':') && !isIPv6(address))) {
    throw optionError(option, address, 'Give an IP address or a host name, without a port.');
  }
  // Refuse a wildcard address such as 0.0.0.0: clients would connect to their own machine instead of the service.
  if (!isWildcard(address)) return address;
  const remedy =
    'Clients cannot connect to a wildcard. Omit the option to use the address of the node.';
  throw optionError(option, address, remedy);
}

function parseTaggedAddresses(group: string, input: unknown): ReadonlyMap<string, TaggedAddress> {
  const remedy = "Give addresses by name, such as { wan: { address: 'example.com', port: 443 } }.";
  if (!isObject(input)) throw optionError(group, input, remedy);
  const addresses = new Map<string, TaggedAddress>();
  for (const [name, tagged] of Object.entries(input)) {
    const option = `${group}.${name}`;
    if (!isText(name) || !isObject(tagged)) throw optionError(option, tagged, remedy);
    addresses.set(name, parseOptions(taggedAddressOptions, tagged, option));
  }
  return addresses;
}

function assertLimits(
  tags: readonly string[],
  meta: ReadonlyMap<string, string>,
  limits: ServiceSetting['limits'],
): void {
  assertWithin(limits, 'tagsMax', tags.length, 'Give fewer tags.');
  let value = 0;
  for (const [key, text] of meta) value += Buffer.byteLength(key) + Buffer.byteLength(text);
  const remedy = 'Store larger data elsewhere, and put its location into the metadata.';
  assertWithin(limits, 'metaBytesMax', value, remedy);
}

/** The size of the record that other nodes get. The status of a check does not affect it. */
export function recordBytesOf({ record, specs }: ResolvedService): number {
  return serviceRecordBytes({
    checks: specs.map((spec) => summaryOf(spec, 'critical')),
    ...record,
  });
}
