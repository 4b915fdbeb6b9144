/** Runs the user's predicate of the option `where`. */

import { errorMessage } from '../../model/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import { optionError } from '../../model/option-error.ts';
import type { ResolveOptions, ServiceInstance } from '../api.ts';

export type Where = NonNullable<ResolveOptions['where']>;

/** @throws FolkmootError `ERR_OPTION`. */
export function parseWhere(where: unknown): Where {
  if (typeof where === 'function') return where as Where;
  throw optionError('where', where, "Give a function, such as ({ meta }) => meta.version === '2'.");
}

/** @throws FolkmootError `ERR_OPTION` if the predicate throws, or returns a promise. */
export function accepts(where: Where, instance: ServiceInstance<unknown>): boolean {
  let verdict: unknown;
  try {
    verdict = where(instance);
  } catch (cause) {
    throw whereError(where, instance, 'has thrown', errorMessage(cause), { cause });
  }
  if (!isThenable(verdict)) return Boolean(verdict);
  // Nobody awaits the promise, so its rejection would end the process.
  verdict.then(undefined, () => undefined);
  throw whereError(where, instance, 'has returned a promise', 'it must not be async.');
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>> | undefined)?.then === 'function';
}

function whereError(
  where: Where,
  { service, node, id }: ServiceInstance<unknown>,
  what: string,
  reason: string,
  options?: { readonly cause: unknown },
): FolkmootError {
  const message = `The function of the option where ${what} for the instance ${id} of ${service} on ${node}: ${reason}`;
  const details = { option: 'where', value: where, service, node, id };
  return new FolkmootError('ERR_OPTION', message, details, options);
}
