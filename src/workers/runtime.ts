/**
 * The main thread's interface to a running engine. It is the same whether the engine runs in a worker thread or inline.
 */

import type { CatalogueStart } from '../catalogue/settings.ts';
import type {
  CheckRun,
  CheckRunResult,
  Expiry,
  RegistrarReply,
  RegistrarRequest,
} from '../checks/registrar-protocol.ts';
import type { CoordinateView } from '../coordinates/proximity.ts';
import type { DelegateRequest, Verdict } from '../core/delegate-request.ts';
import type { Command, JoinTarget } from '../core/input.ts';
import type { Checkpoint, EngineOptions } from '../core/options.ts';
import type { CommandValue, Note, ReceivedEvent, ReceivedQuery } from '../core/output.ts';
import type { EngineStats } from '../core/engine-stats.ts';
import type { DropReason } from '../core/codec.ts';
import type { Address } from '../model/address.ts';
import type { OwnerDelta } from '../model/catalogue-message.ts';
import type { Fact } from '../model/fact.ts';
import type { RecorderBounds } from '../diagnostics/recorder/bounds.ts';
import type { SnapshotStats } from '../snapshot/snapshot-file.ts';
import type { Stage } from '../wire/security.ts';
import type { RuntimeMeasures } from './driver-tally.ts';
import type { SnapshotSettings } from './snapshot-keeper.ts';
import type { TagsChange } from './sharing/shared-tags.ts';

/** The options of a runtime. Plain data, because they are sent to the worker thread. */
export interface RuntimeOptions {
  /** The address to listen on, for both UDP and TCP. With port 0 the kernel chooses a port. */
  readonly bind: Address;
  /**
   * The address that other members use to reach this node. `undefined` means the bound address, and port 0 means the
   * bound port.
   */
  readonly advertise: Address | undefined;
  /** The engine's options, except those that depend on the bound address and the keys. */
  readonly engine: Omit<EngineOptions, 'advertise' | 'packetOverheadBytes'>;
  /** Encryption keys of 16, 24 or 32 bytes, the primary first. Without any, messages are not encrypted. */
  readonly keys: readonly Uint8Array[];
  /** The file to which changes of the keys are written. Without it they are lost when the runtime ends. */
  readonly keyringFile?: string;
  /** The snapshot file, from which the node rejoins its cluster after a restart. */
  readonly snapshot?: SnapshotSettings;
  /** The label that separates clusters on one network, at most 255 bytes of UTF-8. An empty string means no label. */
  readonly label: string;
  /** Set while encryption or the label is being turned on in a running cluster. */
  readonly keyStage?: Stage;
  readonly labelStage?: Stage;
  /** Messages of at least this many bytes are compressed. `Infinity` turns compression off. */
  readonly compressedBytesMin: number;
  /** The requested size of the UDP receive buffer. Some kernels grant less, which is reported. */
  readonly receiveBufferBytes: number;
  /** The limits of the flight recorder; without them nothing is recorded. */
  readonly recorder?: RecorderBounds;
  /** Present if several processes share the node. */
  readonly sharing?: Sharing;
}

/** How a process shares its node with others. */
export interface Sharing {
  /** The socket of the process that runs the engine. */
  readonly path: string;
  /** A random id for this process. */
  readonly process: string;
  /** The processes that were last connected to that socket, in the order in which they take over. */
  readonly successors: readonly string[];
  /** How often the node's keys have changed, as far as this process has heard. Default 0. */
  readonly keysVersion?: number;
  /** The latest `setTags` of any process, as far as this process knows. */
  readonly tagsChange?: TagsChange;
}

/** The engine's statistics, and those of the sockets and the codec. */
export interface RuntimeStats extends EngineStats {
  readonly packetsReceived: number;
  readonly packetsSent: number;
  readonly bytesReceived: number;
  readonly bytesSent: number;
  readonly sendErrors: number;
  /** Connections rejected because too many were open, or too few file descriptors were left. */
  readonly acceptErrors: number;
  readonly streamsServed: number;
  readonly streamsDialled: number;
  /** The size of the UDP receive buffer that the kernel granted. */
  readonly receiveBufferBytes: number;
  /** The longest delay of the driver's timer or event loop, in ms. */
  readonly pausedMsMax: number;
  readonly restarts: number;
  /** Statistics of the snapshot file, if there is one, since the engine was last started. */
  readonly snapshot?: SnapshotStats;
  readonly measures: RuntimeMeasures;
  readonly wireDrops: Readonly<Partial<Record<DropReason, number>>>;
}

/** The statistics that a driver has. They lack the number of restarts, because a driver knows only its own engine. */
export type DriverStats = Omit<RuntimeStats, 'restarts'>;

/**
 * Receives the events of a runtime on the main thread, in the order in which they happened. The first call comes before
 * the start resolves. If a listener throws, the error surfaces as an uncaught exception, and the runtime continues.
 */
export interface RuntimeListener {
  /** New facts, in order, without a gap since the last call or checkpoint. */
  facts(facts: readonly Fact[]): void;
  /**
   * Replaces all known state. It is sent first, after a restart, and after a long-blocked main thread has missed facts.
   */
  checkpoint(checkpoint: Checkpoint): void;
  /**
   * A user event was received. Events are ordered with the facts, and are lost only if the main thread was blocked for
   * long.
   */
  userEvent?(event: ReceivedEvent): void;
  /** A query was received, which a `respond` command can answer. Order and loss are as for {@link userEvent}. */
  query?(query: ReceivedQuery): void;
  /**
   * Asks a delegate for a verdict, if the engine's `consults` option includes this kind. If the promise
   * rejects or does not resolve in time, the engine decides at its deadline.
   */
  askDelegate?(request: DelegateRequest): Promise<Verdict>;
  /**
   * Delivers changes of the catalogue after the facts that precede them, with at most one delta per owner. No change is
   * lost: a main thread that was blocked receives the latest state of each changed owner.
   */
  catalogue?(deltas: readonly OwnerDelta[]): void;
  /** Runs a function check that is due. The result may come late or never: the registrar watches the timeout. */
  runCheck?(run: CheckRun): Promise<CheckRunResult>;
  /** A service instance was deregistered because one of its checks had been critical for too long. */
  expired?(expiry: Expiry): void;
  /** The process was paused for `forMs`. This call is ordered with the facts. */
  paused?(pause: { readonly forMs: number; readonly at: number }): void;
  note(note: Note): void;
  /** Another member with the same name won the vote on the name conflict; the runtime is closing. */
  nameLost(vote: { readonly matching: number; readonly responses: number }): void;
  /**
   * The engine was lost and is restarting, has been restored, or is not restarted any more (`given-up`).
   * `restarts` counts the restarts so far.
   */
  supervision(event: {
    readonly kind: 'lost' | 'restored' | 'given-up';
    readonly restarts: number;
    readonly reason: string;
  }): void;
}

/** An ack or a response to a query. An ack has no `payload`. */
export interface QueryProgress {
  readonly from: string;
  readonly payload: Uint8Array | undefined;
}

/** Receives the progress of a command before it resolves. */
export interface CommandListener {
  /** The id of the command, by which `end-query` refers to a query. Called synchronously. */
  asked?(id: number): void;
  /** The query was accepted and sent. */
  accepted?(): void;
  progress?(progress: QueryProgress): void;
}

export interface Runtime {
  /** The address on which the node listens, with the actual port. */
  readonly bound: Address;
  /** The address that the node advertises. */
  readonly advertised: Address;
  /** The members in the snapshot file at the start, in the order in which to try them. */
  readonly remembered?: readonly JoinTarget[] | undefined;
  /** Whether another process that shares the node runs the engine now. */
  isSecondary?(): boolean;
  /** Runs a command. Resolves after all facts that it caused were delivered. Rejects with a `FolkmootError`. */
  command(command: Command, listener?: CommandListener): Promise<CommandValue>;
  stats(): Promise<RuntimeStats>;
  /** The known network coordinates of these members, or of all. Members without a known coordinate are left out. */
  coordinates(names?: readonly string[]): Promise<CoordinateView>;
  /**
   * Opens the node's catalogue, and reopens it from the main thread's state after each restart of the engine. During a
   * restart, the call waits for the next engine. Rejects with `ERR_STATE` if the catalogue is already open. If the
   * engine refuses, the call rejects with the engine's error and may be retried.
   */
  openCatalogue(start: CatalogueStart): Promise<void>;
  /**
   * Sends a request to the registrar, which runs next to the engine and ends with it. Resolves after all
   * changes of the catalogue that the request caused were delivered. Rejects with `ERR_STATE`, or with
   * `ERR_WORKER` if the engine is restarting or is lost before it answers.
   */
  registrar(request: RegistrarRequest): Promise<RegistrarReply>;
  /**
   * The recording of the current engine, or of the last one that was lost; `undefined` if there is no
   * recorder, or no such engine.
   */
  recording(of: 'present' | 'lost'): Promise<Uint8Array | undefined>;
  /** Closes the sockets and ends the thread, without a graceful leave. Idempotent. */
  close(): Promise<void>;
  /** Lets the runtime keep the process alive, which is the default. */
  ref(): void;
  unref(): void;
}
