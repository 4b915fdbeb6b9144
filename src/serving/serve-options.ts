/** The options of a server that is a service, for `registry.serve` and for the Fastify plugin. */

import { FolkmootError } from '../model/error.ts';
import { optionError } from '../model/option-error.ts';
import { parseInteger } from '../model/parse-option.ts';
import type { CheckOptions } from '../registry/check-input.ts';
import type { ServiceInput } from '../registry/service-options.ts';
import type { HealthFunction } from './health.ts';

/** The service to register, how the health of the server is checked, and how it stops. */
export interface ServeOptions extends Omit<ServiceInput, 'service' | 'port'> {
  /**
   * The port at which others reach the server, if it is not the one on which the server listens, as with a
   * mapped port.
   */
  readonly port?: number;
  /** The path of the health route. Default `/health`; `false`: no route. */
  readonly healthPath?: string | false;
  /**
   * Returns whether the server is healthy; `false`, a string that says what is wrong, or an error means that it
   * is not. Default: always healthy.
   */
  readonly health?: HealthFunction;
  /** Options of the check of the server's health. `false`: no such check. */
  readonly check?: CheckOptions | false;
  /** Options of the check of the event loop. `false`: no such check. */
  readonly eventLoopCheck?: CheckOptions | false;
  /**
   * How long the server continues to serve after the drain has been broadcast, in milliseconds. Default: until no
   * request has come for 250 ms, at most 1,000.
   */
  readonly drainGraceMs?: number;
  /**
   * Awaited after the drain, while the server still answers and peers are still followed: the time to hand over
   * what only this process has. `deadline` is aborted when the time for stopping is over.
   */
  readonly handOver?: (deadline: AbortSignal) => unknown;
  /** Whether requests that the routes make to services keep the deadline of their caller. Default `false`. */
  readonly deadlines?: boolean;
}

export const healthPathDefault = '/health';

/**
 * Refuses invalid options at the call, because the server is registered only once it listens, when an error could
 * only be logged. `judge` throws if the registry would refuse the service.
 *
 * @throws FolkmootError `ERR_OPTION`, and what `judge` throws.
 */
export function judgeServeOptions(
  options: ServeOptions,
  hasOwnCheck: boolean,
  judge: () => void,
): void {
  demandForms(options);
  try {
    judge();
  } catch (error) {
    throw FolkmootError.is(error) ? inOwnWords(error, options, hasOwnCheck) : error;
  }
}

function demandForms(options: ServeOptions): void {
  const { healthPath = healthPathDefault, health, handOver, checks = [] } = options;
  const { drainGraceMs = 0, deadlines = false } = options;
  if (healthPath !== false && !(typeof healthPath === 'string' && healthPath.startsWith('/'))) {
    throw optionError('healthPath', healthPath, "Give a path such as '/health', or false.");
  }
  if (health !== undefined && typeof health !== 'function') {
    throw optionError('health', health, 'Give a function that says whether the server is well.');
  }
  if (handOver !== undefined && typeof handOver !== 'function') {
    throw optionError('handOver', handOver, 'Give a function.');
  }
  if (typeof deadlines !== 'boolean') {
    throw optionError('deadlines', deadlines, 'Give true or false.');
  }
  if (!Array.isArray(checks)) throw optionError('checks', checks, 'Give a list of checks.');
  parseInteger('drainGraceMs', drainGraceMs, { min: 0 });
  for (const name of ['check', 'eventLoopCheck'] as const) {
    const value = options[name] ?? {};
    if (value === false || typeof value === 'object') continue;
    throw optionError(name, value, 'Give an object such as { intervalMs: 5000 }, or false.');
  }
  const { check = {} } = options;
  if (check === false || check === null || !('http' in check)) return;
  throw optionError('check.http', check.http, 'Give the path as healthPath.');
}

/** Corrects the option names in an error: the server's own checks come before the user's, and shift their indexes. */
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
