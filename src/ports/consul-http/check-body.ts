/** Converts health checks from Consul's format to the registry's format. Omitted fields get Consul's defaults. */

import { checkTimeMsMax } from '../../checks/check-spec.ts';
import type { CheckStatus } from '../../model/services/service.ts';
import type { CheckInput, CheckOptions } from '../../registry/options/check-input.ts';
import type { NamedCheck } from '../../registry/own-services/registration-types.ts';
import { limits } from '../../wire/limits.ts';
import {
  booleanAt,
  durationAt,
  fieldError,
  fieldsOf,
  knownFields,
  listOf,
  mapAt,
  numberAt,
  refuseFields,
  textAt,
  textsAt,
} from './body-fields.ts';
import type { Fields } from './body-fields.ts';
import { ConsulError } from './consul-request.ts';

export interface CheckRules {
  /** Consul loads an unknown first status, and a foreign `ServiceID` inside a service, only from a file. */
  readonly isFromFile?: boolean;
  /** Whether clients may register checks that run a script. */
  readonly scriptChecks: boolean;
}

const durationFields = ['Interval', 'Timeout', 'TTL', 'DeregisterCriticalServiceAfter'];

const refusedFields: Readonly<Record<string, string>> = {
  DockerContainerID: 'Folkmoot has no checks in containers: run `docker exec` by Args',
  H2PING: 'Folkmoot has no checks by HTTP/2 ping: use HTTP, GRPC or TCP',
  UDP: 'Folkmoot has no UDP checks: run a script by Args',
  OSService: 'Folkmoot has no checks of system services: run a script by Args',
};

const checkFields = knownFields([
  'CheckID',
  'ID',
  'Name',
  'Notes',
  'ServiceID',
  'Status',
  'OutputMaxSize',
  'SuccessBeforePassing',
  'FailuresBeforeWarning',
  'FailuresBeforeCritical',
  'HTTP',
  'Method',
  'Header',
  'Body',
  'DisableRedirects',
  'TCP',
  'TCPUseTLS',
  'GRPC',
  'GRPCUseTLS',
  'TLSSkipVerify',
  'TLSServerName',
  'Args',
  'ScriptArgs',
  'AliasNode',
  'AliasService',
  // Accept but ignore the next two fields. They apply only to check types that Folkmoot does not support.
  'Shell',
  'H2PingUseTLS',
  // `Token` is ignored, because Folkmoot has no ACLs. `Namespace` and `Partition` must be empty or `default`.
  'Token',
  'Namespace',
  'Partition',
  ...durationFields,
  ...Object.keys(refusedFields),
]);

/** Consul's minimum durations for a health check. A shorter duration is raised to the minimum. */
const consulMsMin = { interval: 1_000, deregisterAfter: 60_000 };

const consulTimeoutMs = { script: 30_000, others: 10_000 };

/** The default request headers of Consul's HTTP checks. Some servers recognise a health check by these headers. */
const consulHeaders = { 'User-Agent': 'Consul Health Check', Accept: 'text/plain, text/*, */*' };

/**
 * Converts a check definition from Consul's format to the registry's format. The definition comes from
 * `agent/check/register` or a configuration file. The returned `serviceId` is `''` for a node-level check.
 *
 * @throws ConsulError 400. If Consul has a message for the same mistake, the error uses that message.
 */
export function checkOfDefinition(
  value: unknown,
  rules: CheckRules,
): { readonly serviceId: string; readonly check: NamedCheck } {
  const fields = fieldsOf(value, checkFields);
  const title = textAt(fields, 'Name');
  if (title === '') throw new ConsulError(400, 'Missing check name');
  const serviceId = textAt(fields, 'ServiceID');
  const check = converted(fields, { id: title, title }, rules);
  if (serviceId !== '') return { serviceId, check };
  // Drop `deregisterCriticalAfterMs`. As in Consul, that setting has no effect on a node-level check.
  const { deregisterCriticalAfterMs: _never, ...ofNode } = check;
  return { serviceId, check: ofNode };
}

/**
 * Converts the checks in a service definition, and skips empty checks. If checks share an id, the last check wins.
 *
 * @throws ConsulError 400. If Consul has a message for the same mistake, the error uses that message.
 */
export function checksOfService(
  values: readonly unknown[],
  service: { readonly id: string; readonly name: string },
  rules: CheckRules,
): readonly NamedCheck[] {
  const given = values.map((value) => fieldsOf(value, checkFields)).filter(saysAnything);
  const checks = given.map((fields, index) => {
    if (![service.id, ''].includes(textAt(fields, 'ServiceID')) && rules.isFromFile !== true) {
      throw invalid(
        fields,
        'ServiceID',
        'ServiceID must be the ID of the service that contains the check',
      );
    }
    const id = given.length === 1 ? `service:${service.id}` : `service:${service.id}:${index + 1}`;
    return converted(fields, { id, title: `Service '${service.name}' check` }, rules);
  });
  return [...new Map(checks.map((check) => [check.name, check])).values()];
}

/** Whether a check definition has any non-empty field. `0s` counts as empty, because clients send it for "unset". */
function saysAnything(fields: Fields): boolean {
  const zeros = durationFields.filter(
    (name) => fields.has(name.toLowerCase()) && durationAt(fields, name) === undefined,
  );
  return fields.size > zeros.length;
}

function converted(
  fields: Fields,
  defaults: { readonly id: string; readonly title: string },
  rules: CheckRules,
): NamedCheck {
  refuseFields(fields, refusedFields);
  const id = textAt(fields, 'CheckID') || textAt(fields, 'ID') || defaults.id;
  const notes = textAt(fields, 'Notes');
  const afterMs = timeAt(fields, 'DeregisterCriticalServiceAfter');
  const outputBytes = numberAt(fields, 'OutputMaxSize');
  if (outputBytes < 0) throw invalid(fields, 'OutputMaxSize', 'MaxOutputMaxSize must be positive');
  return {
    name: id,
    id,
    title: textAt(fields, 'Name') || defaults.title,
    ...(notes !== '' && { notes }),
    initialStatus: statusOf(fields, rules),
    ...(afterMs !== undefined && {
      deregisterCriticalAfterMs: Math.max(consulMsMin.deregisterAfter, afterMs),
    }),
    ...(outputBytes > 0 && { outputBytesMax: Math.min(outputBytes, limits.checkOutputBytesMax) }),
    ...behaviourOf(fields, rules),
  };
}

/** Reads what a health check does, such as sending an HTTP request. Also reads how often the check runs. */
function behaviourOf(fields: Fields, rules: CheckRules): CheckInput {
  const [intervalMs, ttlMs] = [timeAt(fields, 'Interval'), timeAt(fields, 'TTL')];
  const alias = { node: textAt(fields, 'AliasNode'), service: textAt(fields, 'AliasService') };
  const isAlias = alias.node !== '' || alias.service !== '';
  const probe = probeOf(fields);
  if (intervalMs !== undefined && ttlMs !== undefined) {
    throw invalid(fields, 'TTL', 'Interval and TTL cannot both be specified');
  }
  if (probe === undefined) {
    if (isAlias && ttlMs !== undefined)
      throw invalid(fields, 'TTL', 'TTL must be not be set for Alias checks');
    if (isAlias) return { alias };
    if (ttlMs === undefined) throw invalid(fields, 'TTL', 'TTL must be > 0 for TTL checks');
    return { ttlMs };
  }
  if (intervalMs === undefined) {
    throw invalid(fields, 'Interval', 'Interval must be > 0 for Script, HTTP, or TCP checks');
  }
  if (isAlias) throw invalid(fields, 'Interval', 'Interval cannot be set for Alias checks');
  if ('script' in probe && !rules.scriptChecks) {
    const text =
      "Scripts are disabled on this agent; to enable, configure 'enable_script_checks' to true";
    throw new ConsulError(400, text);
  }
  return {
    ...probe,
    intervalMs: Math.max(consulMsMin.interval, intervalMs),
    timeoutMs:
      timeAt(fields, 'Timeout') ?? consulTimeoutMs['script' in probe ? 'script' : 'others'],
    ...thresholdsOf(fields),
  };
}

function thresholdsOf(fields: Fields): Pick<CheckOptions, 'rise' | 'fall' | 'fallToWarning'> {
  const fall = Math.max(1, numberAt(fields, 'FailuresBeforeCritical'));
  const fallToWarning = numberAt(fields, 'FailuresBeforeWarning');
  if (fallToWarning > fall) {
    throw invalid(
      fields,
      'FailuresBeforeWarning',
      "FailuresBeforeWarning can't be higher than FailuresBeforeCritical",
    );
  }
  return {
    rise: Math.max(1, numberAt(fields, 'SuccessBeforePassing')),
    fall,
    ...(fallToWarning > 0 && { fallToWarning }),
  };
}

/**
 * Reads the probe of a health check, such as an HTTP request. Returns `undefined` if the definition has no probe. If
 * the definition has several probes, this function picks the same probe as Consul.
 */
function probeOf(fields: Fields): CheckInput | undefined {
  const servername = textAt(fields, 'TLSServerName');
  const tls = {
    ...(booleanAt(fields, 'TLSSkipVerify') && { skipVerify: true }),
    ...(servername !== '' && { servername }),
  };
  const http = textAt(fields, 'HTTP').replace(
    /(?<=^https?:\/\/(?:[^/?#]*@)?)[^/?#@]*(?![^/?#])/i,
    withHost,
  );
  if (http !== '') {
    const body = textAt(fields, 'Body');
    return {
      http,
      method: textAt(fields, 'Method') || 'GET',
      redirects: !booleanAt(fields, 'DisableRedirects'),
      headers: headersOf(fields),
      ...(body !== '' && { body }),
      ...(Object.keys(tls).length > 0 && { tls }),
    };
  }
  const tcp = withHost(textAt(fields, 'TCP'));
  if (tcp !== '') return { tcp, ...(booleanAt(fields, 'TCPUseTLS') && { tls }) };
  const grpc = withHost(textAt(fields, 'GRPC'));
  if (grpc !== '') return { grpc, ...(booleanAt(fields, 'GRPCUseTLS') && { tls }) };
  const script = textsAt(fields, fields.has('args') ? 'Args' : 'ScriptArgs');
  return script.length > 0 ? { script } : undefined;
}

/**
 * Rewrites two forms of an address that only Go accepts. An address without a host (`:8080`) means this machine.
 * Any host may stand in brackets, as in `[10.0.0.5]:9998`, which the load balancer fabio sends.
 */
function withHost(target: string): string {
  return /^:\d/.test(target) ? `127.0.0.1${target}` : target.replace(/^\[([\w.-]+)\]/, '$1');
}

/** Reads the request headers of an HTTP check. In Consul's format, each header has a list of values. */
function headersOf(fields: Fields): Readonly<Record<string, string>> {
  const own = [...mapAt(fields, 'Header')]
    .map(([name, values]) => {
      const separator = name.toLowerCase() === 'cookie' ? '; ' : ', ';
      return [name, listOf(values ?? [], name).join(separator)] as const;
    })
    .filter(([name, value]) => value !== '' && !isComputedHeader(name));
  const names = new Set(own.map(([name]) => name.toLowerCase()));
  const others = Object.entries(consulHeaders).filter(([name]) => !names.has(name.toLowerCase()));
  return Object.fromEntries([...others, ...own]);
}

/** As in Consul, the check computes the length of its body. A wrong one would cut the body, or make the server wait. */
export function isComputedHeader(name: string): boolean {
  return name.toLowerCase() === 'content-length';
}

/** Reads a duration field, in whole milliseconds. */
function timeAt(fields: Fields, name: string): number | undefined {
  const ms = durationAt(fields, name);
  return ms === undefined ? undefined : Math.min(Math.ceil(ms), checkTimeMsMax);
}

function statusOf(fields: Fields, rules: CheckRules): CheckStatus {
  const text = textAt(fields, 'Status');
  if (text === '' || text === 'critical') return 'critical';
  if (text === 'passing' || text === 'warning') return text;
  if (rules.isFromFile === true) return 'critical';
  throw fieldError(fields, 'Status', `Invalid check status: '${text}'`);
}

function invalid(fields: Fields, name: string, reason: string): ConsulError {
  return fieldError(fields, name, `Invalid check: ${reason}`);
}
