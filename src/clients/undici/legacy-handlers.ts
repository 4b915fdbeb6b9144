/** Supports callers with undici's legacy handler interface, such as the built-in `fetch` of Node.js 20 to 24. */

import * as undici from 'undici';
import type { Dispatcher } from 'undici';

type Dispatch = Dispatcher['dispatch'];

/** Undici's adapter for legacy handlers. Only undici 8 has the adapter; undici 7 accepts such handlers directly. */
const { Dispatcher1Wrapper } = undici as {
  readonly Dispatcher1Wrapper?: new (dispatcher: { dispatch: Dispatch }) => Dispatcher;
};

/** Whether to call this handler through undici's legacy interface. In undici 7, the legacy interface is faster. */
export function isLegacy(handler: Dispatcher.DispatchHandler): boolean {
  return Dispatcher1Wrapper === undefined && typeof handler.onConnect === 'function';
}

/** An interceptor that adapts legacy handlers to undici 8. Without it, a request with a legacy handler would hang. */
export function acceptLegacyHandlers(dispatch: Dispatch): Dispatch {
  if (Dispatcher1Wrapper === undefined) return dispatch;
  const converting = new Dispatcher1Wrapper({ dispatch });
  return (options, handler) =>
    handler.onRequestStart === undefined
      ? converting.dispatch(options, handler)
      : dispatch(options, handler);
}
