/** Supports callers with undici's legacy handler interface, such as the built-in `fetch` of Node.js 20 to 24. */

import * as undici from 'undici';
import type { Dispatcher } from 'undici';

type Dispatch = Dispatcher['dispatch'];

/** Undici's adapter for legacy handlers. Only undici 8 has it, as its dispatchers reject such handlers. */
const { Dispatcher1Wrapper } = undici as {
  readonly Dispatcher1Wrapper?: new (dispatcher: { dispatch: Dispatch }) => Dispatcher;
};

/** Whether to call this handler through the legacy interface, which is faster than the current one in undici 7. */
export function isLegacy(handler: Dispatcher.DispatchHandler): boolean {
  return Dispatcher1Wrapper === undefined && typeof handler.onConnect === 'function';
}

/** An interceptor that converts legacy handlers for undici 8. Without it, their requests would never end. */
export function acceptLegacyHandlers(dispatch: Dispatch): Dispatch {
  if (Dispatcher1Wrapper === undefined) return dispatch;
  const converting = new Dispatcher1Wrapper({ dispatch });
  return (options, handler) =>
    handler.onRequestStart === undefined
      ? converting.dispatch(options, handler)
      : dispatch(options, handler);
}
