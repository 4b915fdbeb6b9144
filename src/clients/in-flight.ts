/** The base class for a request in flight. Each client has a subclass, which `SilenceWatch` and `PingWatch` observe. */

import type { FolkmootError } from '../model/error.ts';
import type { ServiceInstance } from '../registry/api.ts';
import type { Listed } from './roster.ts';

export abstract class InFlight implements Listed {
  readonly instance: ServiceInstance;
  position = -1;
  /** The value of {@link received} at the last check of the ping watch. */
  lastReceived = 0;
  /** The number of whole ticks of the ping watch in which nothing was received. */
  quietTicks = -1;
  /** This request may cause another ping when {@link quietTicks} reaches this value. */
  pingAfterTicks = 0;
  /**
   * Set while the node counts as failed. `progress` is `received` plus `sent`, and `since` is the time of its last
   * change.
   */
  silence: { readonly progress: number; readonly since: number } | undefined;

  /** Starts at 0, and grows whenever data arrives from the instance. */
  abstract readonly received: number;
  /** Grows whenever the connection accepts data of the request. Only read after the node has failed. */
  abstract readonly sent: number;

  constructor(instance: ServiceInstance) {
    this.instance = instance;
  }

  /**
   * Called repeatedly while the node does not answer pings. The node may only be paused, so the request must
   * either go on or move to another instance.
   */
  abstract unreachable(): void;

  /** Called once when the node has failed and no data was exchanged for `silenceMs`. The request must end. */
  abstract lost(error: FolkmootError): void;
}
