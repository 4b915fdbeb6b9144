/** Runs the user's predicate of the option `where`. */

import { errorMessage } from '../utils/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import { optionError } from './option-error.ts';

/** The fields of an instance that an error names. */
interface Named {
  readonly service: string;
  readonly node: string;
  readonly id: string;
}

/** A look-up passes the instances of the type that its caller has asked for, so the parameter can be of any type. */
// oxlint-disable-next-line typescript/no-explicit-any -- See above.
export type Where = (instance: any) => boolean | undefined;

/** @throws FolkmootError `ERR_OPTION`. */
export function parseWhere(where: unknown): Where {
  if (typeof where === 'function') return where as Where;
  throw optionError('where', where, "Give a function, such as ({ meta }) => meta.version === '2'.");
}

/** @throws FolkmootError `ERR_OPTION` if the predicate throws, or returns a promise. */
export function accepts(where: Where, instance: Named): boolean {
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
  { service, node, id }: Named,
  what: string,
  reason: string,
  options?: { readonly cause: unknown },
): FolkmootError {
  const message = `The function of the option where ${what} for the instance ${id} of ${service} on ${node}: ${reason}`;
  const details = { option: 'where', value: where, service, node, id };
  return new FolkmootError('ERR_OPTION', message, details, options);
}
