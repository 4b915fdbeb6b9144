/** The public stream of lost user events. */

import type { Observable } from 'rxjs';

import type { FolkmootNode } from './api.ts';
import { internalsOf } from './internals.ts';
import type { MissedEvents } from './messaging/event-losses.ts';

/**
 * Emits when the node may have missed user events, and cannot catch up. The stream is silent in a healthy cluster, and
 * completes at shutdown. See docs/reference/MESSAGING.md#missed-events for the losses that a node cannot notice.
 *
 * @example
 * ```ts
 * const cache = new Map<string, string>();
 * missedEvents(node).subscribe(() => cache.clear());
 * ```
 */
export function missedEvents(node: FolkmootNode): Observable<MissedEvents> {
  return internalsOf(node).missedEvents$;
}
