/** The base class for a request in flight. `SilenceWatch` and `PingWatch` use it to detect missing responses. */

import type { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { Indexed } from '../collections/indexed-set.ts';

export abstract class InFlight implements Indexed {
  readonly instance: ServiceInstance;
  position = -1;
  /** The value that {@link received} had when `PingWatch` last checked this request. */
  lastReceived = 0;
  /** How long this request has been waiting for data, in whole ticks of the `PingWatch` timer. */
  quietTicks = -1;
  /** The value that {@link quietTicks} must reach before this request triggers another ping. */
  pingAfterTicks = 0;
  /** Whether this request's silence is a reason to ping the instance's node. */
  mayPing = true;
  /**
   * The request's progress. It is tracked only while the instance's node counts as failed.
   * `progress` is `received + sent` at the last scan. `since` is the time when `progress` last changed.
   */
  silence: { readonly progress: number; readonly since: number } | undefined;

  /** A counter that starts at 0 and grows whenever response data arrives from the instance. */
  abstract readonly received: number;
  /** A counter that grows whenever request data is sent. It is read only after the instance's node has failed. */
  abstract readonly sent: number;

  constructor(instance: ServiceInstance) {
    this.instance = instance;
  }

  /** Whether the request may be waiting for a place on a connection that other requests use. */
  get isQueued(): boolean {
    return false;
  }

  /**
   * Called repeatedly while the instance's node does not answer pings. The node might just be paused, so the request
   * must not fail. The request either keeps waiting or moves to another instance. `isHidden`: a proxy hides its machine.
   */
  abstract unreachable(isHidden: boolean): void;

  /** Called once when the node has failed, its machine does not answer, and no data was exchanged for `silenceMs`. The request must end. */
  abstract lost(error: FolkmootError): void;
}

/**
 * The order in which to take requests away from an instance. Over HTTP/2, the end of a running request frees its place
 * at once. A queued write would be sent there, and could then no longer move.
 */
export function* queuedFirst(requests: Iterable<InFlight>): Generator<InFlight> {
  const { queued = [], running = [] } = Object.groupBy(requests, ({ isQueued }) =>
    isQueued ? 'queued' : 'running',
  );
  // The end of one request can end others.
  for (const request of [...queued, ...running]) if (request.position !== -1) yield request;
}
