/** The events that can occur in a simulated world. */

import type { ExchangeFailure } from '../core/input.ts';
import type { Address } from '../model/address.ts';
import type { OpenedPacket } from '../wire/packet.ts';
import type { Security } from '../wire/security.ts';
import type { Scheduled } from './event-queue.ts';

/** A datagram in transit. */
export interface Datagram {
  readonly sender: string;
  readonly from: Address;
  readonly size: number;
  /** The encoded datagram. This field is unused if a compound message is passed as `parts` instead. */
  readonly bytes: Uint8Array;
  readonly parts: readonly Uint8Array[] | undefined;
  readonly checksum: boolean;
  /**
   * Caches the decoded packet. It is reused for a duplicate datagram or an invariant check, if the keys are the same.
   */
  opened: { readonly with: Security; readonly packet: OpenedPacket } | undefined;
}

/** A stream that a node has opened, with its request. */
export interface SimulatedStream<Node = unknown> {
  readonly dialler: Node;
  /** Identifies the process that opened the stream, so that a restarted process does not receive the reply. */
  readonly diallerEpoch: number;
  readonly listener: Node;
  readonly exchange: number;
  readonly from: Address;
  readonly request: Uint8Array;
  readonly expectsReply: boolean;
  /**
   * The id that the connecting node gave to this stream, if the stream is to stay open as a tether (idle connection).
   */
  readonly tether: number | undefined;
}

/** The result of an outgoing stream, as the kernel of the connecting node sees it. */
export type ExchangeOutcome =
  | { readonly kind: 'replied'; readonly bytes: Uint8Array }
  | { readonly kind: 'failed'; readonly failure: ExchangeFailure };

interface AtNode<Node> extends Scheduled {
  readonly node: Node;
  /**
   * Identifies the process that this event is for. If the node has restarted since, the new process ignores the event.
   */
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
    })
  | (AtNode<Node> & { readonly kind: 'resume' })
  /** A callback that the user of the simulation has scheduled. */
  | (Scheduled & { readonly kind: 'plan'; readonly run: () => void });
