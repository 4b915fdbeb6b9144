/** The events that can occur in a simulated world. */

import type { ExchangeFailure } from '../core/input.ts';
import type { Address } from '../model/addresses/address.ts';
import type { OpenedPacket } from '../wire/packet.ts';
import type { Security } from '../wire/security.ts';

/** A datagram in transit. */
export interface Datagram {
  readonly sender: string;
  readonly from: Address;
  readonly size: number;
  /** The encoded datagram. If `parts` is set, the receiver reads `parts` instead of `bytes`. */
  readonly bytes: Uint8Array;
  readonly parts: readonly Uint8Array[] | undefined;
  readonly checksum: boolean;
  /** The decoded packet and the keys that decoded it. Cached for duplicate deliveries and for invariant checks. */
  opened: { readonly with: Security; readonly packet: OpenedPacket } | undefined;
}

/** A TCP connection that a node has opened, together with that node's request. */
export interface SimulatedStream<Node = unknown> {
  readonly dialler: Node;
  /** The epoch of the connecting node. If that node restarts later, the reply is dropped. */
  readonly diallerEpoch: number;
  readonly listener: Node;
  readonly exchange: number;
  readonly from: Address;
  readonly request: Uint8Array;
  readonly expectsReply: boolean;
  /** The id of the tether that `dialler` wants to open. `undefined` for a normal stream. */
  readonly tether: number | undefined;
}

/** The result of an outgoing stream, as the kernel of the connecting node sees it. */
export type ExchangeOutcome =
  | { readonly kind: 'replied'; readonly bytes: Uint8Array }
  | { readonly kind: 'failed'; readonly failure: ExchangeFailure };

interface Scheduled {
  /** Virtual milliseconds since the simulation began. */
  readonly time: number;
}

interface AtNode<Node> extends Scheduled {
  readonly node: Node;
  /** The node's epoch when this event was scheduled. A restart of the node cancels the event. */
  readonly epoch: number;
}

export type Occurrence<Node = unknown> =
  /** The node's timer fires. */
  | (AtNode<Node> & { readonly kind: 'wake' })
  | (Scheduled & {
      readonly kind: 'datagram';
      readonly node: Node;
      readonly datagram: Datagram;
    })
  | (Scheduled & { readonly kind: 'connection'; readonly connection: SimulatedStream<Node> })
  | (AtNode<Node> & {
      readonly kind: 'exchange-ended';
      readonly exchange: number;
      readonly outcome: ExchangeOutcome;
    })
  | (AtNode<Node> & { readonly kind: 'exchange-timed-out'; readonly exchange: number })
  | (AtNode<Node> & {
      readonly kind: 'tether-closed';
      readonly tether: number;
      readonly hasParted: boolean;
      readonly isClean?: boolean;
    })
  | (AtNode<Node> & { readonly kind: 'resume'; readonly pauses: number })
  /** A callback that the user of the simulation has scheduled. */
  | (Scheduled & { readonly kind: 'plan'; readonly run: () => void });
