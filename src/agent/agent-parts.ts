/** Interfaces for the parts of a running agent. They are small, so that each part can be tested alone. */

import type { Observable } from 'rxjs';

import type { Tags } from '../model/members/member.ts';
import type { NodeLogger } from '../node/logger.ts';
import type { AgentEvent } from '../ports/rpc/backend.ts';
import type { LogLevel } from '../ports/rpc/log-level.ts';
import type { ExtensionContext } from '../ports/rpc/extensions/node-extensions.ts';
import type { RpcExtensions } from '../ports/rpc/server/extensions.ts';
import type { Mdns, MdnsOptions } from '../seeds/mdns/mdns.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** The formats of console log lines. `serf` is the format of Serf's agent. */
export const logFormats = ['serf', 'json', 'journald'] as const;
export type LogFormat = (typeof logFormats)[number];

/** The log of an agent. Each entry's `component` field names the part that wrote it, such as `agent.ipc`. */
export interface AgentLog {
  readonly logger: NodeLogger;
  /** Emits the recent log lines and then all new ones, in Serf's format. Skips lines below `level`. */
  monitor(level: LogLevel): Observable<string>;
  setLevel(level: LogLevel): void;
  /** Logs an error, which each new monitor gets until the next call, however old it is. `undefined` only ends that. */
  setLastingError(text: string | undefined): void;
  /** Prints the log lines that were buffered while the start-up banner was printed. Idempotent. */
  release(): void;
  /** Closes the log. Resolves when all lines are written. Never rejects. */
  close(): Promise<void>;
}

export interface AgentLogOptions {
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** Writes whole lines, including their newlines, to the console. */
  readonly out: (text: string) => void;
  readonly isTerminal: boolean;
  /** The syslog facility, such as `LOCAL0`; `undefined` if syslog is not used. */
  readonly syslogFacility: string | undefined;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** Runs the user's scripts when cluster events occur. */
export interface EventHandlers {
  /** Queues the event, and runs its scripts as soon as possible. The queue is bounded. Never throws or blocks. */
  handle(event: AgentEvent): void;
  /** Replaces the handlers. If any of `specs` is invalid, throws `ERR_OPTION` and keeps the old handlers. */
  reload(specs: readonly string[]): void;
  /** Maps each event filter, such as `user:deploy`, to its script. The `stats` command shows this map. */
  byEvent(): ReadonlyMap<string, string>;
  /** The events that {@link close} could leave unhandled: a script of theirs still waits, or could be killed. */
  unfinished(): readonly AgentEvent[];
  /**
   * Stops accepting events, and waits briefly for running scripts. If a script timeout is configured, kills the scripts
   * that are still running after this wait. Never rejects.
   */
  close(): Promise<void>;
}

export interface EventHandlersOptions {
  /** The handlers in the order in which they run, each as `[filter[,filter…]=]script`. */
  readonly specs: readonly string[];
  readonly self: () => { readonly name: string; readonly tags: Tags };
  /** The environment variables that scripts inherit. */
  readonly environment: Environment;
  /** Maximum run time of a script, or 0 for no limit. */
  readonly timeoutMs: number;
  /** Maximum number of scripts that run at the same time. */
  readonly concurrency: number;
  readonly logger: NodeLogger;
  readonly metrics: Metrics;
}

/** Records metrics for statsd or statsite. Pass names such as `agent.ipc.accept`, without `serf-agent.` in front. */
export interface Metrics {
  /** Whether metrics are sent to a server. If not, they are only kept in memory for {@link Metrics.dump}. */
  readonly isSent: boolean;
  /** Adds `value` to a counter, and does so `times` times. Both default to 1. */
  count(name: string, value?: number, times?: number): void;
  sample(name: string, value: number): void;
  gauge(name: string, value: number): void;
  /** Returns the metrics of all completed time intervals, as human-readable text. */
  dump(): string;
  /** Stops sending metrics. Never rejects. */
  close(): Promise<void>;
}

export interface MetricsOptions {
  /** `host:port` of the metrics server; `undefined` if no server is configured. */
  readonly statsiteAddr: string | undefined;
  readonly statsdAddr: string | undefined;
  readonly hostName: string;
  readonly logger: NodeLogger;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/**
 * Factory functions for the parts of an agent. A function that fails throws a FolkmootError. The error names the
 * configuration key and says how to fix the problem.
 */
export interface AgentParts {
  openLog(options: AgentLogOptions): Promise<AgentLog>;
  openHandlers(options: EventHandlersOptions): EventHandlers;
  openMetrics(options: MetricsOptions): Promise<Metrics>;
  openMdns(options: MdnsOptions): Promise<Mdns>;
  /** The RPC commands that Serf does not have. */
  rpcExtensions(context: ExtensionContext): RpcExtensions;
}
