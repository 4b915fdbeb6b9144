/** Parses the options that are specific to each kind of health check. */

import { definedFields } from '../../utils/every-field.ts';
import type { NoFields } from '../../utils/every-field.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { optionError } from '../../options/option-error.ts';
import {
  callable,
  checked,
  hidden,
  matching,
  optional,
  orDefault,
  readOptions,
} from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { timerMsMax } from '../../utils/timer.ts';
import { compileMatch } from '../../checks/body-match.ts';
import { checkTimeMsMax } from '../../checks/check-spec.ts';
import type { CheckProbe } from '../../checks/check-spec.ts';
import type { CheckKind, checkKinds } from '../../model/checks/check-kinds.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import { isObject } from '../../utils/is-object.ts';
import { parseBoolean, parseInteger } from '../../options/parse-option.ts';
import { redactValue } from '../../system/secrets/secrets.ts';
import { eventLoopDefaults } from './check-input.ts';
import type { CheckInput } from './check-input.ts';
import { isText, nonEmptyText, parseTexts } from './service-values.ts';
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

const httpOptions = {
  method: {
    parse: orDefault(
      'GET',
      matching(/^[!#$%&'*+.^_`|~\w-]+$/, "Give a method, such as 'HEAD'.", redactValue),
    ),
  },
  headers: { parse: orDefault({}, parseHeaders) },
  statuses: { parse: orDefault([], parseStatuses) },
  body: { parse: optional(checked<string>(isText, 'Give a string.', hidden)) },
  match: {
    parse: optional(
      checked<string>(
        isMatch,
        "Give a regular expression in RE2's syntax (no backreferences), not too large.",
      ),
    ),
  },
  http2: { parse: optional(parseBoolean) },
  redirects: { parse: optional(parseBoolean) },
  tls: { parse: optional(parseTls) },
} satisfies OptionTable<Omit<Input<'http'>, 'http'>>;

const scriptOptions = {
  script: {
    parse: checked<readonly string[]>(
      isCommand,
      "Give the command and its arguments, such as ['/usr/lib/check', '-v'].",
      hidden,
    ),
  },
  cwd: { parse: optional(nonEmptyText('Give a path.')) },
  env: { parse: optional(parseTexts) },
} satisfies OptionTable<Input<'script'>>;

const functionOptions = {
  run: { parse: callable('Give a function.', redactValue) },
} satisfies OptionTable<Input<'function'>>;

const parsers: {
  readonly [K in CheckKind]: (option: string, input: Input<K>, own: OwnAddress) => Probe<K>;
} = {
  http: httpProbe,
  tcp: tcpProbe,
  grpc: grpcProbe,
  script: scriptProbe,
  ttl: ttlProbe,
  alias: aliasProbe,
  function: (option, input) => {
    // `resolveChecks` keeps the function, which cannot go to another thread.
    const { run: _run, ...uncopied } = readOptions(functionOptions, input, option);
    void (uncopied satisfies NoFields);
    return { kind: 'function' };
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
  const { http, tls } = input;
  const scheme = tls === undefined ? 'http' : 'https';
  const isPath = isText(http) && http.startsWith('/');
  const url = isPath
    ? `${scheme}://${hostPort(withPort(`${option}.http`, http, own))}${http}`
    : http;
  if (!isHttpUrl(url)) {
    throw optionError(
      `${option}.http`,
      redactValue(http),
      "Give 'http://…' or 'https://…', or a path such as '/health' for the service's own address.",
    );
  }
  const { method, ...request } = readOptions(httpOptions, input, option);
  return definedFields<Probe<'http'>>({
    kind: 'http',
    url,
    method: method.toUpperCase(),
    ...request,
  });
}

function tcpProbe(option: string, input: Input<'tcp'>, own: OwnAddress): Probe<'tcp'> {
  const { tcp, tls, ...uncopied } = input;
  void (uncopied satisfies NoFields);
  return {
    kind: 'tcp',
    ...parseTarget(`${option}.tcp`, tcp, own),
    ...(tls !== undefined && { tls: parseTls(`${option}.tls`, tls) }),
  };
}

function grpcProbe(option: string, input: Input<'grpc'>, own: OwnAddress): Probe<'grpc'> {
  const { grpc, tls, ...uncopied } = input;
  void (uncopied satisfies NoFields);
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

function scriptProbe(option: string, input: Input<'script'>): Probe<'script'> {
  const { script, ...others } = readOptions(scriptOptions, input, option);
  return definedFields<Probe<'script'>>({ kind: 'script', command: [...script], ...others });
}

function isCommand(words: unknown): boolean {
  return (
    Array.isArray(words) &&
    words.length > 0 &&
    words.length <= checkItemsMax &&
    words.every(isText) &&
    words[0] !== ''
  );
}

function ttlProbe(option: string, { ttlMs, ...uncopied }: Input<'ttl'>): Probe<'ttl'> {
  void (uncopied satisfies NoFields);
  const range = { min: 1, max: checkTimeMsMax };
  return { kind: 'ttl', ttlMs: parseInteger(`${option}.ttlMs`, ttlMs, range) };
}

function aliasProbe(check: string, { alias, ...uncopied }: Input<'alias'>): Probe<'alias'> {
  void (uncopied satisfies NoFields);
  const option = `${check}.alias`;
  const remedy = 'Give { service } with the id of a service, { node }, or both.';
  if (!isObject(alias)) throw optionError(option, alias, remedy);
  refuseUnknown(option, alias, ['service', 'node']);
  const { service = '', node = '' } = alias;
  if (isText(service) && isText(node) && service + node !== '')
    return { kind: 'alias', service, node };
  throw optionError(option, alias, remedy);
}

function eventLoopProbe(option: string, input: Input<'event-loop'>): Probe<'event-loop'> {
  const { eventLoop, ...uncopied } = input;
  void (uncopied satisfies NoFields);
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
    redactValue(input),
    "Give 'host:port', or true for the service's own address.",
  );
}

function withPort(option: string, input: unknown, own: OwnAddress): OwnAddress {
  if (own.port > 0) return own;
  throw optionError(
    option,
    redactValue(input),
    'The service has no port. Give one, or the whole address here.',
  );
}

function isHttpUrl(url: unknown): url is string {
  const protocol = isText(url) ? URL.parse(url)?.protocol : undefined;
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

function isMatch(input: unknown): boolean {
  try {
    return isText(input) && Boolean(compileMatch(input));
  } catch {
    return false;
  }
}

function hostPort({ address, port }: OwnAddress): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
