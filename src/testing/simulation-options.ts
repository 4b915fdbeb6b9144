/** The options of a simulation and of its nodes, with their defaults. */

import type { CatalogueLimits } from '../catalogue/settings.ts';
import type { ProtocolLimits, ProtocolTiming } from '../core/options.ts';
import type { LinkConditions } from './network/link.ts';
import type { TraceMode } from './tracing/trace.ts';
import type { CheckMode, DriverStyle, EngineFactory } from './nodes/world.ts';
import type { ProfileName } from '../node/options/profiles.ts';

/** Custom values for the protocol limits of Serf and Folkmoot. A limit that is omitted keeps its default. */
export type SimulatedLimits = Partial<Omit<ProtocolLimits, 'packetOverheadBytes'>>;

/** Whether a node has a service registry. `true` uses the default limits. Pass an object to set other limits. */
export type RegistryOption = boolean | Partial<CatalogueLimits>;

/** The options of `createSimulation`. */
export interface SimulationOptions {
  /** Determines all randomness: the same seed gives the same run. Default 1. */
  readonly seed?: number;
  /** Number of nodes to start immediately. They are named `n1`, `n2`, … and join `n1`. Default 0. */
  readonly nodes?: number;
  /** The timing profile, as in memberlist: `lan` (default), `wan` or `local`. An object overrides parts of `lan`. */
  readonly profile?: ProfileName | Partial<ProtocolTiming>;
  readonly limits?: SimulatedLimits;
  /** Whether every node opens its service registry at the start. Pass an object to set limits. Default false. */
  readonly registry?: RegistryOption;
  /** The default network conditions. Default: 0.25 to 1 ms of latency, no loss. */
  readonly network?: Partial<LinkConditions>;
  /** The encryption keys of every node. The first is the primary key. Default: no encryption. */
  readonly keys?: readonly Uint8Array[];
  /** The cluster label of every node. Default: none. */
  readonly label?: string;
  /** Whether packets and streams are compressed. Default false: compression is slow and does not change results. */
  readonly compression?: boolean;
  /** The order in which a node handles input and timers after its process was paused. Default `draining`. */
  readonly driver?: DriverStyle;
  /** Selects which invariants are checked after each step. Default `all`. Use `sampled` for thousands of nodes. */
  readonly checks?: CheckMode;
  /**
   * Whether every packet is really encoded and decoded. If false, messages are passed directly where possible, which is
   * faster and gives the same result. Default: true if `checks` is `all`, otherwise false.
   */
  readonly bytes?: boolean;
  /** How much of the trace is kept. Default `hash`, which keeps only the hash and the last lines. */
  readonly trace?: TraceMode;
  /** Size of each machine's UDP receive buffer. Default 4 MiB, the same size that a real node requests. */
  readonly receiveBufferBytes?: number;
  /** Maximum number of member events that each node keeps. Default 1,000. */
  readonly eventsKept?: number;
  /** @internal Creates each node's engine, so that a test can watch or replace it. It turns `bytes` on by default. */
  readonly createEngine?: EngineFactory;
}

export const simulationOptionNames: readonly (keyof SimulationOptions)[] = [
  'seed',
  'nodes',
  'profile',
  'limits',
  'registry',
  'network',
  'keys',
  'label',
  'compression',
  'driver',
  'checks',
  'bytes',
  'trace',
  'receiveBufferBytes',
  'eventsKept',
  'createEngine',
];

/** The options for starting a node. */
export interface StartOptions {
  /** The node's id in the simulation. Default: `name` if given, otherwise the next of `n1`, `n2`, … */
  readonly id?: string;
  /** The node's name in the cluster. Default: its id. */
  readonly name?: string;
  /** The node's IP. Default: the next address in 10.0.0.0/8. */
  readonly ip?: string;
  /** The node's gossip port. Default 7946. */
  readonly port?: number;
  readonly tags?: Readonly<Record<string, string>> | ReadonlyMap<string, string>;
  /** Ids of nodes to join after the start. Default: none. */
  readonly via?: readonly string[];
  readonly profile?: ProfileName | Partial<ProtocolTiming>;
  readonly limits?: SimulatedLimits;
  /** Whether the node opens its registry, at the start and at each restart. Default: the simulation's `registry`. */
  readonly registry?: RegistryOption;
  readonly keys?: readonly Uint8Array[];
  readonly label?: string;
  /** How far the node's clock is ahead, in ms. Default 0. */
  readonly clockOffsetMs?: number;
}

export const startOptionNames: readonly (keyof StartOptions)[] = [
  'id',
  'name',
  'ip',
  'port',
  'tags',
  'via',
  'profile',
  'limits',
  'registry',
  'keys',
  'label',
  'clockOffsetMs',
];

/** The options for starting a stopped node again. */
export interface RestartOptions {
  /**
   * What the restarted node remembers. With `none` (default), the node starts with no state, like a new process. With
   * `checkpoint`, the node keeps its state from before the stop, as if only the worker thread had restarted.
   */
  readonly memory?: 'checkpoint' | 'none';
  /** The ids of services that the user deregistered while the node was down. Used only with `memory: 'checkpoint'`. */
  readonly without?: readonly string[];
  /** The node's new IP. Default: its previous one. */
  readonly ip?: string;
  readonly port?: number;
  readonly tags?: Readonly<Record<string, string>> | ReadonlyMap<string, string>;
  /** Ids of nodes to join after the start. Default: none. */
  readonly via?: readonly string[];
}

export const restartOptionNames: readonly (keyof RestartOptions)[] = [
  'memory',
  'without',
  'ip',
  'port',
  'tags',
  'via',
];
