/** Finds the fields of Consul's definitions that Folkmoot accepts, but ignores or adjusts. */

import { formatGoDuration } from '../../options/go-duration.ts';
import { isObject } from '../../utils/is-object.ts';
import {
  durationAt,
  fieldName,
  fieldsOf,
  givenKeys,
  mapAt,
  textAt,
} from '../../ports/consul-http/body-fields.ts';
import { isComputedHeader } from '../../ports/consul-http/check-body.ts';
import type { NamedCheck, NamedService } from '../../registry/own-services/registration-types.ts';

type Definition = Readonly<Record<string, unknown>>;

const ofEveryCheck =
  'checkid id name notes serviceid status outputmaxsize deregistercriticalserviceafter namespace partition';
const ofProbes =
  'interval timeout successbeforepassing failuresbeforewarning failuresbeforecritical';
const ofTls = 'tlsskipverify tlsservername';

/** The fields that each kind of check reads, by the option that marks the kind. */
const fieldsByKind = Object.entries({
  http: `${ofProbes} ${ofTls} http method header body disableredirects`,
  tcp: `${ofProbes} tcp tcpusetls`,
  grpc: `${ofProbes} grpc grpcusetls`,
  script: `${ofProbes} args scriptargs`,
  ttlMs: 'ttl',
  alias: 'aliasnode aliasservice',
});

/** The durations that have a minimum, with the option that each one sets. */
const durations = [
  ['interval', 'intervalMs'],
  ['deregistercriticalserviceafter', 'deregisterCriticalAfterMs'],
] as const;

/** `check` is what `definition` was converted to. */
export function leftoversOfCheck(definition: Definition, check: NamedCheck): readonly string[] {
  const [kind, own = ''] = fieldsByKind.find(([name]) => name in check) ?? [];
  const read = ` ${ofEveryCheck} ${own} ${'tls' in check ? ofTls : ''} `;
  const fields = fieldsOf(definition);
  const options: Definition = { ...check };
  const notes = givenKeys(definition).flatMap((key) => {
    const name = fieldName(key);
    if (name === 'token') return [];
    const [, option] = durations.find(([field]) => field === name) ?? [];
    const givenMs = option && durationAt(fields, name);
    if (option !== undefined && givenMs === undefined) return [];
    if (!read.includes(` ${name} `))
      return [`${key} is ignored in a check of the kind ${kind?.replace('Ms', '')}`];
    if (option === undefined || givenMs === undefined) return [];
    const usedMs = options[option];
    if (typeof usedMs !== 'number') return [`${key} is ignored in a check of the node`];
    if (usedMs === Math.ceil(givenMs)) return [];
    return [`${key} is ${formatGoDuration(givenMs)}, but ${formatGoDuration(usedMs)} is used`];
  });
  const bytes = fields.get('outputmaxsize');
  if (bytes !== undefined && bytes !== check.outputBytesMax) {
    notes.push(`output_max_size is ${JSON.stringify(bytes)}, but ${check.outputBytesMax} is used`);
  }
  const status = fields.get('status');
  if (status !== undefined && status !== check.initialStatus) {
    notes.push(`status is ${JSON.stringify(status)}, but ${check.initialStatus} is used`);
  }
  const computed =
    'http' in check ? mapAt(fields, 'header').keys().find(isComputedHeader) : undefined;
  if (computed !== undefined)
    notes.push(`the header ${computed} is ignored, because it is computed`);
  return [...leftoversOfAny(definition), ...notes];
}

/** The second argument is what `definition` was converted to. */
export function leftoversOfService(
  definition: Definition,
  { id, checks }: NamedService,
): readonly string[] {
  const fields = fieldsOf(definition);
  const given = [fields.get('check'), fields.get('checks')]
    .flat()
    .filter((one) => isObject(one) && givenKeys(one).some((key) => one[key] !== '0s'))
    .filter(isObject);
  const ofChecks =
    given.length === checks.length
      ? checks.flatMap((check, index) =>
          leftoversOfCheck(given[index] ?? {}, check).map((text) => `${check.name}: ${text}`),
        )
      : ['several checks have the same id, and only the last of them counts'];
  const foreign = given
    .map((check) => textAt(fieldsOf(check), 'serviceid'))
    .filter((serviceId) => serviceId !== '' && serviceId !== id)
    .map(
      (serviceId) =>
        `service_id ${JSON.stringify(serviceId)} is ignored in a check inside a service`,
    );
  const hasEmpty = checksIn(definition).some((check) => Object.keys(check).length === 0);
  const empty = hasEmpty ? ['an empty check is ignored, and checks nothing'] : [];
  return [...leftoversOfAny(definition), ...ofChecks, ...foreign, ...empty];
}

/** The checks of a service, with the empty ones. */
export function checksIn(service: Definition): readonly Definition[] {
  return Object.entries(service)
    .flatMap(([key, value]) => (/^checks?$/.test(fieldName(key)) ? value : []))
    .filter(isObject);
}

function leftoversOfAny(definition: Definition): readonly string[] {
  const keys = givenKeys(definition);
  const names = keys.map(fieldName);
  return names.flatMap((name, index) => {
    const key = keys[index];
    if (name === 'token') return [`${key} is ignored, because Folkmoot has no ACLs`];
    const later = keys[names.indexOf(name, index + 1)];
    return later === undefined ? [] : [`${key} is ignored, because ${later} is the same key`];
  });
}
