/** The properties of a new simulated machine. */

import type { Security } from '../../wire/security.ts';

export interface SimulatedNodeSetup {
  /** The machine's id in the simulation. It is unique, unlike the node's name. */
  readonly id: string;
  readonly index: number;
  readonly security: Security;
  /** The initial offset of the machine's clock. */
  readonly clockOffsetMs: number;
  /** Size of the kernel's receive buffer for datagrams. */
  readonly receiveBufferBytes: number;
  /** Maximum number of member events to keep. */
  readonly eventsKept: number;
}
