/** Validates the services and checks in the configuration before the agent joins a cluster. */

import { errorMessage } from '../../utils/error-message.ts';
import { raisingHelps } from '../../model/messages/highest-limits.ts';
import type { ServiceInput } from '../../registry/api.ts';
import type { NamedCheck } from '../../registry/own-services/registration-types.ts';
import {
  recordBytesOf,
  resolveNodeRecord,
  resolveService,
} from '../../registry/options/service-options.ts';
import type { ResolvedService, ServiceSetting } from '../../registry/options/service-options.ts';
import { CheckIds } from '../../registry/options/check-ids.ts';
import { assertWithin } from '../../registry/options/service-values.ts';
import { configError } from './config-error.ts';
import { configKeys, keyNaming } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';

/** The services and the node-level health checks that the configuration declares. */
export interface Declarations {
  readonly services: readonly ServiceInput[];
  readonly nodeChecks: readonly NamedCheck[];
}

export interface JudgedDeclarations extends Declarations {
  /** The error for services that conflict. It stops a start, but a reload still applies the other services. */
  readonly conflict?: Error | undefined;
}

/** A service, or the node's own checks, that is valid by itself. */
interface Judged {
  /** Its place in the configuration, for error messages. */
  readonly where: string;
  readonly checks: ServiceInput['checks'];
  readonly resolved: ResolvedService;
}

/** The id of a check, if the configuration gives one, and the place that does so. */
interface Placed {
  readonly id: string | undefined;
  readonly where: string;
}

/**
 * Validates the declarations, and attaches each top-level check to its service or to the node.
 *
 * @throws FolkmootError `ERR_OPTION`, naming the file, the service and what is wrong with it.
 */
export function judgeDeclarations(
  { config, origin, originOf }: MergedConfig,
  { zone, limits }: Pick<ServiceSetting, 'zone' | 'limits'>,
): JudgedDeclarations {
  const { services: given = [], checks = [] } = config;
  const max = limits.servicesPerNodeMax;
  if (given.length > max) {
    const remedy = raisingHelps('servicesPerNodeMax', given.length)
      ? `Raise ${configKeys.registryServicesPerNodeMax.name}.`
      : 'Spread them over more agents.';
    const text = `${given.length} services are too many for one node: ${max} at most. ${remedy}`;
    throw configError(origin('services'), text);
  }
  const topLevel = Map.groupBy(checks, ({ serviceId }) => serviceId);
  const checksOf = (id: string): readonly NamedCheck[] =>
    (topLevel.get(id) ?? []).map(({ check }) => check);
  const setting = settingOf(zone, limits);
  // Judge each check by itself first, because its service and the other checks may be in other files.
  for (const one of checks) {
    const where = `${originOf(one)}: checks: ${one.check.name}`;
    if (one.serviceId === '')
      judged(where, () => resolveNodeRecord({ checks: [one.check] }, setting));
    else
      judged(where, () => resolveService({ service: 'a', port: 1, checks: [one.check] }, setting));
  }
  const placed: Placed[] = [];
  // A top-level check cannot join a service or the node that has its id. Any other repeated id is only a conflict.
  const place = (serviceId: string, inside: readonly Placed[]): void => {
    const outside = (topLevel.get(serviceId) ?? []).map((one) => ({
      id: one.check.id,
      where: `${originOf(one)}: checks`,
    }));
    const error = sharedId([...inside, ...outside]);
    if (error !== undefined && outside.length > 0) throw error;
    placed.push(...inside, ...outside);
  };
  place('', []);
  const all: Judged[] = [];
  const services = given.map((own, index) => {
    const where = `${originOf(own)}: services: ${labelOf(own, index)}`;
    const resolve = (service: ServiceInput): ResolvedService =>
      judged(where, () => resolveService(service, setting));
    const alone = resolve(own);
    place(
      own.id ?? own.service,
      (own.checks ?? []).map(({ id }) => ({ id, where })),
    );
    const more = checksOf(own.id ?? own.service);
    const service = more.length === 0 ? own : { ...own, checks: [...(own.checks ?? []), ...more] };
    all.push({
      where,
      checks: service.checks,
      resolved: service === own ? alone : resolve(service),
    });
    return service;
  });
  const ids = byId(given, originOf);
  for (const one of checks) {
    if (one.serviceId === '' || ids.has(one.serviceId)) continue;
    const text = `the configuration has no service with the id '${one.serviceId}'. Declare it too, or drop service_id.`;
    throw configError(`${originOf(one)}: checks: ${one.check.name}`, text);
  }
  const nodeChecks = checksOf('');
  const where = origin('checks');
  const resolved = judged(where, () => resolveNodeRecord({ checks: nodeChecks }, setting));
  if (nodeChecks.length > 0) all.unshift({ where, checks: nodeChecks, resolved });
  return { services, nodeChecks, conflict: sharedId(placed) ?? conflictAmong(all, setting) };
}

/** The error with which the registry would refuse declarations that are valid one by one, but not together. */
function conflictAmong(all: readonly Judged[], setting: ServiceSetting): Error | undefined {
  const ids = new CheckIds();
  let bytes = 0;
  const add = ({ resolved, checks }: Judged): void => {
    const service = ids.identified(resolved, checks ?? [], []);
    ids.hold(service.record.id, service.specs);
    bytes += recordBytesOf(service);
    for (const limit of ['nodeBytesMax', 'catalogueBytesMax'] as const) {
      const remedy = raisingHelps(limit, bytes)
        ? 'Declare less, or raise the limit on every node.'
        : 'Declare less.';
      assertWithin(setting.limits, limit, bytes, remedy);
    }
  };
  try {
    for (const one of all) judged(one.where, () => add(one));
    return undefined;
  } catch (error) {
    return error as Error;
  }
}

function settingOf(zone: string, limits: ServiceSetting['limits']): ServiceSetting {
  // Use a dummy node address, because the address does not affect the validation.
  return { zone, limits: { ...limits, ...keyNaming }, nodeAddress: '127.0.0.1' };
}

function judged<T>(where: string, judge: () => T): T {
  try {
    return judge();
  } catch (cause) {
    throw configError(where, errorMessage(cause), cause);
  }
}

/** Returns a service's label for error messages: its id, or else its name, or else its position in the list. */
function labelOf({ id, service }: Partial<ServiceInput>, index: number): string {
  return [id, service].find((text) => typeof text === 'string') ?? `number ${index + 1}`;
}

function twice(what: string, id: string, [first, second]: readonly [string, string]): Error {
  const other = first === second ? '' : ` The other is in ${first}.`;
  return configError(
    second,
    `two ${what} have the id '${id}'.${other} Give each an id of its own.`,
  );
}

/** The error for the first id that two of the checks have. */
function sharedId(checks: readonly Placed[]): Error | undefined {
  const places = new Map<string, string>();
  for (const { id, where } of checks) {
    if (id === undefined) continue;
    const first = places.get(id);
    if (first !== undefined) return twice('checks', id, [first, where]);
    places.set(id, where);
  }
  return undefined;
}

/** Indexes the services by id. Throws `ERR_OPTION` if two services have the same id. */
export function byId(
  services: readonly ServiceInput[],
  originOf: (service: ServiceInput) => string = () => 'services',
): ReadonlyMap<string, ServiceInput> {
  const wanted = new Map<string, ServiceInput>();
  for (const input of services) {
    const id = input.id ?? input.service;
    const first = wanted.get(id);
    if (first !== undefined) {
      throw twice('services', id, [originOf(first), originOf(input)]);
    }
    wanted.set(id, input);
  }
  return wanted;
}
