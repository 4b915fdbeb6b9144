/** The public type of a socket by name. */

import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import type { ServiceInstance } from '../../registry/api.ts';

/** What a socket by name adds to `net.Socket`. */
export interface ServiceSocketMembers {
  /** The instance at the other end; `undefined` until the socket has connected. */
  readonly instance: ServiceInstance | undefined;
  /**
   * Chooses an instance and connects to it. Of the arguments of `net.Socket#connect`, only the listener counts, because
   * libraries such as `pg` pass their own address. After `close`, a new call chooses again.
   */
  connect(listener?: () => void): this;
}

/** A `net.Socket` that connects to an instance of a service. `Duplex` adds only the types of its events. */
export type ServiceSocket = Socket & Duplex & ServiceSocketMembers;
