/**
 * The types of memberlist's messages, one interface per message. `wire/` encodes and decodes them. The fields match the
 * wire format: byte strings stay bytes, and `null` stands for Go's nil.
 */

/** A byte string, as on the wire. */
export type Bytes = Uint8Array;

/** An unsigned 64-bit number. It is a `bigint` only if it is too large for a safe integer. */
export type Uint64 = number | bigint;

/** Where to send the ack of a ping. If the address is empty or the port is 0, the ack goes to the packet's source. */
export interface ReplyTo {
  readonly sourceAddress: Bytes;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

/** Asks for an ack. `node` is the name of the intended receiver. If the name is empty, any node answers. */
export interface Ping extends ReplyTo {
  readonly kind: 'ping';
  readonly sequence: number;
  readonly node: string;
  /** Extra bytes that fill the packet to a given size. Both Folkmoot and Serf ignore these bytes. */
  readonly padding?: Bytes;
  /**
   * Asks the receiver to keep this TCP connection open. If one node crashes, the connection closes and the other node
   * notices. Such a connection is a "tether". The value is the version of this feature. Serf ignores the field.
   */
  readonly tethers?: number;
}

/**
 * Asks the receiver to ping `node` at `target`:`port`. If `nack` is set and the ping times out, the receiver replies
 * with a `Nack`.
 */
export interface IndirectPing extends ReplyTo {
  readonly kind: 'indirect-ping';
  readonly sequence: number;
  readonly target: Bytes;
  readonly port: number;
  readonly node: string;
  readonly nack: boolean;
}

/** The answer to a ping. Serf puts its network coordinate into `payload`. */
export interface Ack {
  readonly kind: 'ack';
  readonly sequence: number;
  readonly payload: Bytes | null;
  /**
   * The answer to `Ping.tethers`, which asks the receiver to keep the TCP connection open. The value 0 refuses the
   * request. A higher value accepts the request, and is the version of the feature.
   */
  readonly tethers?: number;
}

/** Reports that the target of an indirect ping did not answer in time. */
export interface Nack {
  readonly kind: 'nack';
  readonly sequence: number;
}

/** Announces that `from` suspects `node` of having failed. */
export interface Suspect {
  readonly kind: 'suspect';
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
  /**
   * Set if the suspicion comes from a probe that a client has requested. Folkmoot starts no suspicion timer for such a
   * message, so this message alone cannot mark `node` as failed. Serf ignores the field.
   */
  readonly isProvisional?: true;
}

/** Announces that `node` is alive. To override a suspicion or failure, the message must have a higher incarnation. */
export interface Alive {
  readonly kind: 'alive';
  readonly incarnation: number;
  readonly node: string;
  readonly address: Bytes;
  readonly port: number;
  readonly meta: Bytes | null;
  readonly versions: Bytes | null;
}

/** Announces that `node` is gone. If `from` equals `node`, the node has left. Otherwise the node has failed. */
export interface Dead {
  readonly kind: 'dead';
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
}

/** A message of the layer above memberlist. In Folkmoot, the payload is an encoded `SerfMessage`. */
export interface UserMessage {
  readonly kind: 'user';
  readonly payload: Bytes;
}

/** The entry for one node in a push/pull. `state`: 0 alive, 1 suspect, 2 dead, 3 left. */
export interface NodeEntry {
  readonly name: string;
  readonly address: Bytes;
  readonly port: number;
  readonly meta: Bytes | null;
  readonly incarnation: number;
  readonly state: number;
  readonly versions: Bytes | null;
}

/** Everything that a node knows about the cluster. Two nodes send this message to each other over TCP. */
export interface PushPull {
  readonly kind: 'push-pull';
  readonly join: boolean;
  readonly nodes: readonly NodeEntry[];
  readonly userState: Bytes;
}

/** The reply of a node that could not read a request on a TCP stream. */
export interface StreamError {
  readonly kind: 'error';
  readonly text: string;
}

/** The messages in UDP packets. They are already decrypted, decompressed and taken out of compound messages. */
export type PacketMessage = Ping | IndirectPing | Ack | Nack | Suspect | Alive | Dead | UserMessage;

/** The messages on TCP streams. */
export type StreamMessage = Ping | Ack | PushPull | UserMessage | StreamError;

/** Any memberlist message. */
export type Message = PacketMessage | StreamMessage;

/** Whether this reply agrees to keep the TCP connection open for crash detection (a "tether"). */
export function holdsTether(reply: StreamMessage): boolean {
  return reply.kind === 'ack' && (reply.tethers ?? 0) > 0;
}
