/** Parses the options that are specific to each kind of health check. */

import { timerMsMax } from '../../model/timer.ts';
import { compileMatch } from '../../checks/body-match.ts';
import { checkTimeMsMax } from '../../checks/check-spec.ts';
import type { CheckProbe } from '../../checks/check-spec.ts';
import type { CheckKind, checkKinds } from '../../model/check-kinds.ts';
import { parseHostPort } from '../../model/host-port.ts';
import { isObject } from '../../model/is-object.ts';
import { parseBoolean, parseInteger } from '../../model/parse-option.ts';
import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import { shownValue } from '../../system/secrets.ts';
import { eventLoopDefaults } from './check-input.ts';
import type { CheckInput } from './check-input.ts';
import { isText, parseTexts } from './service-values.ts';
import { parseTls } from './tls-input.ts';

/** The address and port of the service. A check uses them if it specifies no other target. */
export interface OwnAddress {
  readonly address: string;
  readonly port: number;
}

type Row<K extends CheckKind> = (typeof checkKinds)[K];

/** The options of a check of the kind `K`. `checkKinds` lists the options of each kind. */
type Input<K extends CheckKind> = {
  readonly [Option in Row<K>['key'] | Row<K>['options'][number]]: ValueOf<
    Extract<CheckInput, Record<Row<K>['key'], unknown>>,
    Option
  >;
};
type ValueOf<T, Key> = Key extends keyof T ? T[Key] : never;
type Probe<K extends CheckKind> = Extract<CheckProbe, { kind: K }>;

/** Maximum length of the arrays in the check options `script` (the command and its arguments) and `statuses`. */
export const checkItemsMax = 256;

const parsers: {
  readonly [K in CheckKind]: (option: string, input: Input<K>, own: OwnAddress) => Probe<K>;
} = {
  http: httpProbe,
  tcp: tcpProbe,
  grpc: grpcProbe,
  script: scriptProbe,
  ttl: (option, { ttlMs }) => ({
    kind: 'ttl',
    ttlMs: parseInteger(`${option}.ttlMs`, ttlMs, { min: 1, max: checkTimeMsMax }),
  }),
  alias: aliasProbe,
  function: (option, { run }) => {
    if (typeof run === 'function') return { kind: 'function' };
    throw optionError(`${option}.run`, shownValue(run), 'Give a function.');
  },
  'event-loop': eventLoopProbe,
};

/** Parses the options of a check whose kind is already known. Throws `ERR_OPTION` for an invalid option. */
export function probeOf<K extends CheckKind>(
  kind: K,
  option: string,
  input: object,
  own: OwnAddress,
): Probe<K> {
  // The cast is safe, because each parser validates the values that it reads.
  return parsers[kind](option, input as Input<K>, own);
}

function httpProbe(option: string, input: Input<'http'>, own: OwnAddress): Probe<'http'> {
  const { http, method = 'GET', headers = {}, body, statuses = [], match, tls } = input;
  const { http2, redirects } = input;
  const scheme = tls === undefined ? 'http' : 'https';
  const isPath = isText(http) && http.startsWith('/');
  const url = isPath
    ? `${scheme}://${hostPort(withPort(`${option}.http`, http, own))}${http}`
    : http;
  if (!isHttpUrl(url)) {
    throw optionError(
      `${option}.http`,
      shownValue(http),
      "Give 'http://…' or 'https://…', or a path such as '/health' for the service's own address.",
    );
  }
  if (!isText(method) || !/^[!#$%&'*+.^_`|~\w-]+$/.test(method)) {
    throw optionError(`${option}.method`, shownValue(method), "Give a method, such as 'HEAD'.");
  }
  if (body !== undefined && !isText(body)) {
    throw optionError(`${option}.body`, '(hidden)', 'Give a string.');
  }
  return {
    kind: 'http',
    url,
    method: method.toUpperCase(),
    headers: parseHeaders(`${option}.headers`, headers),
    statuses: parseStatuses(`${option}.statuses`, statuses),
    ...(body !== undefined && { body }),
    ...(match !== undefined && { match: parseMatch(`${option}.match`, match) }),
    ...(http2 !== undefined && { http2: parseBoolean(`${option}.http2`, http2) }),
    ...(redirects !== undefined && { redirects: parseBoolean(`${option}.redirects`, redirects) }),
    ...(tls !== undefined && { tls: parseTls(`${option}.tls`, tls) }),
  };
}

function tcpProbe(option: string, { tcp, tls }: Input<'tcp'>, own: OwnAddress): Probe<'tcp'> {
  return {
    kind: 'tcp',
    ...parseTarget(`${option}.tcp`, tcp, own),
    ...(tls !== undefined && { tls: parseTls(`${option}.tls`, tls) }),
  };
}

function grpcProbe(option: string, { grpc, tls }: Input<'grpc'>, own: OwnAddress): Probe<'grpc'> {
  const slash = isText(grpc) ? grpc.indexOf('/') : -1;
  const isSplit = isText(grpc) && slash !== -1;
  const target = parseTarget(`${option}.grpc`, isSplit ? grpc.slice(0, slash) : grpc, own);
  return {
    kind: 'grpc',
    ...target,
    service: isSplit ? grpc.slice(slash + 1) : '',
    ...(tls !== undefined && { tls: tls === true ? {} : parseTls(`${option}.tls`, tls) }),
  };
}

function scriptProbe(option: string, { script, cwd, env }: Input<'script'>): Probe<'script'> {
  const isCommand = Array.isArray(script) && script.length > 0 && script.length <= checkItemsMax;
  if (!isCommand || !script.every(isText) || script[0] === '') {
    const remedy = "Give the command and its arguments, such as ['/usr/lib/check', '-v'].";
    throw optionError(`${option}.script`, '(hidden)', remedy);
  }
  if (cwd !== undefined && (!isText(cwd) || cwd === ''))
    throw optionError(`${option}.cwd`, cwd, 'Give a path.');
  return {
    kind: 'script',
    command: [...script],
    ...(cwd !== undefined && { cwd }),
    ...(env !== undefined && { env: parseTexts(`${option}.env`, env) }),
  };
}

function aliasProbe(check: string, { alias }: Input<'alias'>): Probe<'alias'> {
  const option = `${check}.alias`;
  const remedy = 'Give { service } with the id of a service, { node }, or both.';
  if (!isObject(alias)) throw optionError(option, alias, remedy);
  refuseUnknown(option, alias, ['service', 'node']);
  const { service = '', node = '' } = alias;
  if (isText(service) && isText(node) && service + node !== '')
    return { kind: 'alias', service, node };
  throw optionError(option, alias, remedy);
}

function eventLoopProbe(option: string, { eventLoop }: Input<'event-loop'>): Probe<'event-loop'> {
  const thresholds: unknown = eventLoop === true ? {} : eventLoop;
  if (typeof thresholds !== 'object' || thresholds === null) {
    const remedy = 'Give true, or { warningMs, criticalMs }.';
    throw optionError(`${option}.eventLoop`, eventLoop, remedy);
  }
  refuseUnknown(`${option}.eventLoop`, thresholds, ['warningMs', 'criticalMs']);
  const { warningMs, criticalMs } = { ...eventLoopDefaults, ...thresholds };
  parseInteger(`${option}.eventLoop.criticalMs`, criticalMs, { min: 1, max: timerMsMax });
  parseInteger(`${option}.eventLoop.warningMs`, warningMs, { min: 1, max: criticalMs });
  return { kind: 'event-loop', warningMs, criticalMs };
}

function parseTarget(
  option: string,
  input: unknown,
  own: OwnAddress,
): { readonly host: string; readonly port: number } {
  if (input === true) return { host: own.address, port: withPort(option, input, own).port };
  const { host = '', port } = (isText(input) ? parseHostPort(input) : undefined) ?? {};
  if (/^[^@?=]+$/.test(host) && port !== undefined && port > 0) return { host, port };
  throw optionError(
    option,
    shownValue(input),
    "Give 'host:port', or true for the service's own address.",
  );
}

function withPort(option: string, input: unknown, own: OwnAddress): OwnAddress {
  if (own.port > 0) return own;
  throw optionError(
    option,
    shownValue(input),
    'The service has no port. Give one, or the whole address here.',
  );
}

function isHttpUrl(url: unknown): url is string {
  if (!isText(url) || !URL.canParse(url)) return false;
  const { protocol } = new URL(url);
  return protocol === 'http:' || protocol === 'https:';
}

/** Parses HTTP headers. Error messages omit the values, because many values are secrets. */
function parseHeaders(option: string, input: unknown): Readonly<Record<string, string>> {
  for (const [name, value] of Object.entries(isObject(input) ? input : {})) {
    // An invalid name is often a whole header line, so show only its valid start.
    const start = /^[!#$%&'*+.^_`|~\w-]*/.exec(name)?.[0] ?? '';
    const isValue = typeof value !== 'string' || !/[^\t\u0020-\u007e\u0080-\u00ff]/.test(value);
    if (start === name && name !== '' && isValue) continue;
    const shown = start === name ? name : `${start}…`;
    throw optionError(`${option}.${shown}`, '(hidden)', 'Give a header that HTTP can carry.');
  }
  return parseTexts(option, input);
}

function parseStatuses(option: string, input: unknown): readonly number[] {
  if (!Array.isArray(input) || input.length > checkItemsMax) {
    throw optionError(option, input, 'Give a list of status codes, such as [200, 204].');
  }
  return input.map((status, index) =>
    parseInteger(`${option}[${index}]`, status, { min: 100, max: 599 }),
  );
}

function parseMatch(option: string, input: unknown): string {
  try {
    if (isText(input) && compileMatch(input)) return input;
  } catch {
    // Ignore the compile error. The function throws a clearer error below.
  }
  const remedy = "Give a regular expression in RE2's syntax (no backreferences), not too large.";
  throw optionError(option, input, remedy);
}

function hostPort({ address, port }: OwnAddress): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
