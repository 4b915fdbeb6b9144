/** The options for registering a server as a service. `registry.serve` and the Fastify plugin both use them. */

import { FolkmootError } from '../../model/error.ts';
import { isObject } from '../../utils/is-object.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { optionError } from '../../options/option-error.ts';
import {
  callback,
  checked,
  optional,
  orFalse,
  readOptions,
  wholeNumber,
} from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { parseBoolean } from '../../options/parse-option.ts';
import type { CheckOptions } from '../options/check-input.ts';
import { knownServiceOptions } from '../options/service-options.ts';
import type { ServiceInput } from '../options/service-options.ts';
import type { HealthFunction } from './health.ts';

/** A `Server` of `@grpc/grpc-js`. The type names only a few methods, so that it needs no import of that package. */
export interface GrpcServer {
  bindAsync(
    port: string,
    credentials: never,
    callback: (error: Error | null, port: number) => void,
  ): void;
  tryShutdown(callback: (error?: Error) => void): void;
  forceShutdown(): void;
}

/** The options of `serve`: the service to register, how the server's health is checked, and how the server stops. */
export interface ServeOptions extends Omit<ServiceInput, 'service' | 'port'> {
  /** The port that clients connect to. Set it if there is a port mapping. Default: the server's listening port. */
  readonly port?: number;
  /**
   * The path of the health route, or `false` for no route. Default `'/health'`. For a gRPC server, `false` leaves out
   * the standard health service. Unless you set this option or `health`, the HTTP route answers only the built-in
   * check, and other requests for `/health` reach your application.
   */
  readonly healthPath?: string | false;
  /**
   * Reports whether the server is healthy. To report a problem, return `false`, return a description as a string, or
   * throw. Default: always healthy.
   */
  readonly health?: HealthFunction;
  /** The options of the built-in health check, or `false` to turn it off. */
  readonly check?: CheckOptions | false;
  /** The options of the built-in event loop check, or `false` to turn the check off. */
  readonly eventLoopCheck?: CheckOptions | false;
  /**
   * How long the server keeps accepting requests after announcing that it is draining, in milliseconds. By default,
   * the server waits for three round trips to distant members, and then until no request has come for 250 ms. Each of
   * these waits lasts at most 1 s.
   */
  readonly drainGraceMs?: number;
  /**
   * A function that hands this process's data over to other processes. It is awaited after the drain. At that point,
   * the server still answers requests and `follow` is still active. `deadline` is aborted when the stop times out.
   */
  readonly handOver?: (deadline: AbortSignal) => unknown;
  /** Whether an incoming request's deadline also applies to the calls that its handler makes. Default `false`. */
  readonly deadlines?: boolean;
}

export const healthPathDefault = '/health';

const builtInCheck = optional(
  orFalse(
    checked(
      (check) => typeof check === 'object',
      'Give an object such as { intervalMs: 5000 }, or false.',
    ),
  ),
);

/** The options that `serve` reads itself. The registry validates the others, and the contents of the checks. */
const serverOptions = {
  healthPath: {
    parse: optional(
      orFalse(
        checked(
          (path) => typeof path === 'string' && path.startsWith('/'),
          "Give a path such as '/health', or false.",
        ),
      ),
    ),
  },
  health: { parse: callback('Give a function that reports whether the server is healthy.') },
  check: { parse: builtInCheck },
  eventLoopCheck: { parse: builtInCheck },
  checks: { parse: optional(checked(Array.isArray, 'Give a list of checks.')) },
  drainGraceMs: { parse: optional(wholeNumber({ min: 0 })) },
  handOver: { parse: callback() },
  deadlines: { parse: optional(parseBoolean) },
} satisfies OptionTable<Omit<ServeOptions, Exclude<keyof ServiceInput, 'checks'>>>;

/**
 * Validates the options as soon as `serve` is called, so that the caller gets any error. The registration can happen
 * after `serve` has returned. An error at that point can only be logged.
 * `judge` must throw if the registry would refuse the service. `otherOptions` are those that the caller reads itself.
 *
 * @throws FolkmootError `ERR_OPTION`, or the error from `judge`.
 */
export function judgeServeOptions(
  options: ServeOptions,
  hasOwnCheck: boolean,
  judge: () => void,
  otherOptions: readonly string[] = [],
): void {
  refuseUnknown('', options, [
    ...otherOptions,
    ...knownServiceOptions,
    ...Object.keys(serverOptions),
  ]);
  readOptions(serverOptions, options);
  const { check } = options;
  if (isObject(check) && 'http' in check) {
    throw optionError('check.http', check['http'], 'Give the path as healthPath.');
  }
  try {
    judge();
  } catch (error) {
    throw FolkmootError.is(error) ? inOwnWords(error, options, hasOwnCheck) : error;
  }
}

/**
 * Corrects `checks[N]` in an error message, so that the message names the option that the user wrote.
 * The registry's index N also counts the built-in checks, which come before the user's checks.
 */
function inOwnWords(
  error: FolkmootError,
  { check, eventLoopCheck, checks = [] }: ServeOptions,
  hasOwnCheck: boolean,
): FolkmootError {
  const names = [
    ...(check === false || !hasOwnCheck ? [] : ['check']),
    ...(eventLoopCheck === false ? [] : ['eventLoopCheck']),
    ...checks.map((_, index) => `checks[${index}]`),
  ];
  const named = (text: string): string =>
    text.replace(/checks\[(\d+)\]/, (all, index) => names[Number(index)] ?? all);
  const { option } = error.details;
  const details = {
    ...error.details,
    ...(typeof option === 'string' && { option: named(option) }),
  };
  return new FolkmootError(error.code, named(error.message), details, { cause: error });
}
