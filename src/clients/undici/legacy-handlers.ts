/** A dependency of the program may call a dispatcher with its own undici 6 or 7, which have another handler interface. */

// A named import would fail at load with an older undici, before `assertUndiciVersion` can name the cause.
import * as undici from 'undici';
import type { Dispatcher } from 'undici';

type Dispatch = Dispatcher['dispatch'];

/** An interceptor that adapts legacy handlers. Without it, a request with a legacy handler would hang. */
export function acceptLegacyHandlers(dispatch: Dispatch): Dispatch {
  const converting = new undici.Dispatcher1Wrapper({ dispatch } as Dispatcher);
  return (options, handler) =>
    handler?.onRequestStart === undefined
      ? converting.dispatch(options, handler)
      : dispatch(options, handler);
}
