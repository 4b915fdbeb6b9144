/** Decides whether more than one instance may get a request. */

import type { Dispatcher } from 'undici';

import { isRead } from '../routing/hedging.ts';

type Options = Dispatcher.DispatchOptions;

/**
 * The safe HTTP methods (RFC 9110, 9.2.1), plus QUERY. PUT and DELETE are idempotent, but that is not enough. If the
 * first instance executes such a request late, it undoes a later write.
 */
const safeMethods: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'QUERY', 'TRACE']);

/** Whether two instances may execute the request. With undici's option `idempotent`, the caller decides. */
export function isSafe({ idempotent, method }: Options): boolean {
  return idempotent ?? safeMethods.has(method);
}

export function mayHedge({ method, body, upgrade, idempotent }: Options): boolean {
  return isRead(method) && idempotent !== false && (body ?? upgrade ?? null) === null;
}
