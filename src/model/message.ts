/**
 * The messages of memberlist as values, one interface per message; `wire/` encodes and decodes
 * them. Fields mirror the wire: byte strings stay bytes, `null` is Go's nil.
 */

/** A byte string, as on the wire. */
export type Bytes = Uint8Array;

/** An unsigned 64-bit number. It is a `bigint` only if it is too large for a safe integer. */
export type Uint64 = number | bigint;

/** Where to send the answer, instead of to the packet's source address. An empty address or port 0 means "not set". */
export interface ReplyTo {
  readonly sourceAddress: Bytes;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

/** Asks for an ack. `node` is the name of the intended receiver. If it is empty, any node answers. */
export interface Ping extends ReplyTo {
  readonly kind: 'ping';
  readonly sequence: number;
  readonly node: string;
  /** Pads the packet to a given size. All receivers ignore this field, including Serf. */
  readonly padding?: Bytes;
  /** Asks to keep the TCP connection open as a tether. The value is the tether protocol's version. Serf ignores it. */
  readonly tethers?: number;
}

/** Asks the receiver to ping `node` at `target`:`port`. With `nack`, the receiver also reports a missing answer. */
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
  /** Accepts a tether with this protocol version. 0 refuses the tether, because the node has too many. */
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
   * Set if a probe on demand has failed. Folkmoot starts no timeout for such a suspicion. Serf ignores
   * the field.
   */
  readonly isProvisional?: true;
}

/** Announces that `node` is alive. Only this message, with a higher incarnation, can bring a node back. */
export interface Alive {
  readonly kind: 'alive';
  readonly incarnation: number;
  readonly node: string;
  readonly address: Bytes;
  readonly port: number;
  readonly meta: Bytes | null;
  readonly versions: Bytes | null;
}

/** Announces that `node` is gone. If `from` equals `node`, it has left. Otherwise `from` has declared it failed. */
export interface Dead {
  readonly kind: 'dead';
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
}

/** A message of the layer above memberlist. Here, the payload is an encoded `SerfMessage`. */
export interface UserMessage {
  readonly kind: 'user';
  readonly payload: Bytes;
}

/** One node in a push/pull. `state`: 0 alive, 1 suspect, 2 dead, 3 left. */
export interface NodeEntry {
  readonly name: string;
  readonly address: Bytes;
  readonly port: number;
  readonly meta: Bytes | null;
  readonly incarnation: number;
  readonly state: number;
  readonly versions: Bytes | null;
}

/** All that a node knows, exchanged over a stream in both directions. */
export interface PushPull {
  readonly kind: 'push-pull';
  readonly join: boolean;
  readonly nodes: readonly NodeEntry[];
  readonly userState: Bytes;
}

/** The listener could not read the request. */
export interface StreamError {
  readonly kind: 'error';
  readonly text: string;
}

/** The messages in UDP packets, after decryption and decompression, and after compound messages are split. */
export type PacketMessage = Ping | IndirectPing | Ack | Nack | Suspect | Alive | Dead | UserMessage;

/** The messages on TCP streams. */
export type StreamMessage = Ping | Ack | PushPull | UserMessage | StreamError;

/** Any memberlist message. */
export type Message = PacketMessage | StreamMessage;

/** Whether a stream stays open after this reply, as a tether. */
export function holdsTether(reply: StreamMessage): boolean {
  return reply.kind === 'ack' && (reply.tethers ?? 0) > 0;
}
