/**
 * The messages of memberlist as values, one interface per message; `wire/` encodes and decodes
 * them. Fields mirror the wire: byte strings stay bytes, `null` is Go's nil.
 */

/** A byte string, as on the wire. */
export type Bytes = Uint8Array;

/** An unsigned 64-bit number: `bigint` only above the safe integers. */
export type Uint64 = number | bigint;

/** The address for the answer, instead of the packet's source. Empty and 0 mean "not given". */
export interface ReplyTo {
  readonly sourceAddress: Bytes;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

/** "Are you there?" `node` is the name of the receiver; empty means whichever node gets it. */
export interface Ping extends ReplyTo {
  readonly kind: 'ping';
  readonly sequence: number;
  readonly node: string;
  /** Fills the packet up to a given size. Only written: all receivers skip it, Serf included. */
  readonly padding?: Bytes;
  /**
   * On a stream, the request to keep the connection open: the version of the tether protocol. For
   * Serf it is an ordinary ping.
   */
  readonly tethers?: number;
}

/** "Ping `node` at `target`:`port` for me, and also report if it does not answer (`nack`)." */
export interface IndirectPing extends ReplyTo {
  readonly kind: 'indirect-ping';
  readonly sequence: number;
  readonly target: Bytes;
  readonly port: number;
  readonly node: string;
  readonly nack: boolean;
}

/** "I am here." `payload` belongs to the application (network coordinates for Serf). */
export interface Ack {
  readonly kind: 'ack';
  readonly sequence: number;
  readonly payload: Bytes | null;
  /**
   * The answer to a ping that asked for a tether: the version of the tether protocol, or 0 if there
   * is no room.
   */
  readonly tethers?: number;
}

/** "I pinged the node for you, and it has not answered in time." */
export interface Nack {
  readonly kind: 'nack';
  readonly sequence: number;
}

/** "`from` suspects that `node` has failed." */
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

/** "`node` is here": the only message that can bring a node up, by a higher incarnation. */
export interface Alive {
  readonly kind: 'alive';
  readonly incarnation: number;
  readonly node: string;
  readonly address: Bytes;
  readonly port: number;
  readonly meta: Bytes | null;
  readonly versions: Bytes | null;
}

/** "`node` is gone": it left if `from` is `node`, else `from` has declared it failed. */
export interface Dead {
  readonly kind: 'dead';
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
}

/** The application's bytes: for Serf, one of {@link ./serf-message.ts}. */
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

/** What travels in packets (compounds, compression, checksums and encryption already removed). */
export type PacketMessage = Ping | IndirectPing | Ack | Nack | Suspect | Alive | Dead | UserMessage;

/** What travels on streams. */
export type StreamMessage = Ping | Ack | PushPull | UserMessage | StreamError;

/** Any memberlist message. */
export type Message = PacketMessage | StreamMessage;

/** Whether a stream stays open after this reply, as a tether. */
export function holdsTether(reply: StreamMessage): boolean {
  return reply.kind === 'ack' && (reply.tethers ?? 0) > 0;
}
