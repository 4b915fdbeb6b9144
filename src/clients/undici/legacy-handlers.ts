/** Supports callers with undici's legacy handler interface, which undici 6 and 7 still use. */

import type { Duplex } from 'node:stream';
import * as undici from 'undici';
import type { Dispatcher } from 'undici';

type Dispatch = Dispatcher['dispatch'];

/** Undici's adapter for legacy handlers. Only undici 8 has the adapter; undici 7 accepts such handlers directly. */
const { Dispatcher1Wrapper } = undici as unknown as {
  readonly Dispatcher1Wrapper?: new (dispatcher: { dispatch: Dispatch }) => Dispatcher;
};

/** A handler of either interface. The types of undici 8 lack the legacy methods. */
export interface Handler extends Dispatcher.DispatchHandler {
  onConnect?(abort: (reason?: Error) => void): void;
  onUpgrade?(status: number, headers: Buffer[] | string[] | null, socket: Duplex): void;
  onHeaders?(status: number, headers: Buffer[], resume: () => void, text: string): boolean;
  onData?(chunk: Buffer): boolean;
  onComplete?(trailers: string[] | null): void;
  onError?(error: Error): void;
}

/** Whether to call this handler through undici's legacy interface. In undici 7, the legacy interface is faster. */
export function isLegacy(handler: Handler): boolean {
  return Dispatcher1Wrapper === undefined && typeof handler.onConnect === 'function';
}

/** An interceptor that adapts legacy handlers to undici 8. Without it, a request with a legacy handler would hang. */
export function acceptLegacyHandlers(dispatch: Dispatch): Dispatch {
  if (Dispatcher1Wrapper === undefined) return dispatch;
  const converting = new Dispatcher1Wrapper({ dispatch });
  return (options, handler) =>
    handler?.onRequestStart === undefined
      ? converting.dispatch(options, handler)
      : dispatch(options, handler);
}
