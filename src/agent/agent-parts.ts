/** The parts of a running agent, as small interfaces so that each can be tested alone. */

import type { Observable } from 'rxjs';

import type { Tags } from '../model/member.ts';
import type { NodeLogger } from '../node/logger.ts';
import type { AgentEvent } from '../ports/rpc/backend.ts';
import type { LogLevel } from '../ports/rpc/log-level.ts';
import type { ExtensionContext } from '../ports/rpc/extensions/node-extensions.ts';
import type { RpcExtensions } from '../ports/rpc/server/extensions.ts';
import type { Mdns, MdnsOptions } from '../seeds/mdns/mdns.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Formats of log lines on the console. `serf`: like the Go agent's, with colours on a terminal. */
export const logFormats = ['serf', 'json', 'journald'] as const;
export type LogFormat = (typeof logFormats)[number];

/**
 * The log of an agent. A line's `component` field says what it is about (`agent`, `agent.ipc`, `serf`,
 * `memberlist`, `agent.mdns`); Go-format lines read `2024/05/01 10:00:00 [INFO] component: text`.
 */
export interface AgentLog {
  readonly logger: NodeLogger;
  /** Emits the latest lines of at least this level in Go's format, then new ones as they are logged. */
  monitor(level: LogLevel): Observable<string>;
  setLevel(level: LogLevel): void;
  /** Prints the console lines that were held back to keep them out of the banner. Idempotent. */
  release(): void;
  /** Resolves when everything is written. Never rejects. */
  close(): Promise<void>;
}

export interface AgentLogOptions {
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** Writes whole lines, including their newlines, to the console. */
  readonly out: (text: string) => void;
  readonly isTerminal: boolean;
  /** The syslog facility, such as `LOCAL0`; `undefined`: no syslog. */
  readonly syslogFacility: string | undefined;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** Scripts that run on events. */
export interface EventHandlers {
  /** Never throws and never blocks: a script that cannot run yet is queued, within a bound. */
  handle(event: AgentEvent): void;
  /**
   * @throws FolkmootError `ERR_OPTION` for an invalid specification; the previous handlers stay.
   */
  reload(specs: readonly string[]): void;
  /** For `stats`: the script of each event filter (`*:`, `user:deploy`, `query:`). */
  byEvent(): ReadonlyMap<string, string>;
  /**
   * Accepts no more events, and gives running scripts a moment to end. After that they are killed
   * if there is a time limit, and otherwise left running. Never rejects.
   */
  close(): Promise<void>;
}

export interface EventHandlersOptions {
  /** Each `[filter[,filter…]=]script`, in the order in which they run. */
  readonly specs: readonly string[];
  /** This node as it is when a script starts. */
  readonly self: () => { readonly name: string; readonly tags: Tags };
  /** The environment variables that scripts inherit. */
  readonly environment: Environment;
  /** The time limit of a script; 0: none. */
  readonly timeoutMs: number;
  /** How many scripts run at once. */
  readonly concurrency: number;
  readonly logger: NodeLogger;
  readonly metrics: Metrics;
}

/** Numbers for statsd or statsite, under Serf's names without the prefix: `agent.ipc.accept`. */
export interface Metrics {
  /**
   * Whether metrics are sent to a server as they come. If not, they are only kept for {@link
   * Metrics.dump}.
   */
  readonly isSent: boolean;
  count(name: string, value?: number): void;
  sample(name: string, value: number): void;
  gauge(name: string, value: number): void;
  /** The metrics of completed intervals, as human-readable text. */
  dump(): string;
  /** Never rejects. */
  close(): Promise<void>;
}

export interface MetricsOptions {
  /** `host:port` of the server; `undefined`: none. */
  readonly statsiteAddr: string | undefined;
  readonly statsdAddr: string | undefined;
  readonly hostName: string;
  readonly logger: NodeLogger;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/**
 * Creates the parts. On failure, each function throws a FolkmootError that names the configuration
 * key and a remedy.
 */
export interface AgentParts {
  openLog(options: AgentLogOptions): Promise<AgentLog>;
  openHandlers(options: EventHandlersOptions): EventHandlers;
  openMetrics(options: MetricsOptions): Promise<Metrics>;
  openMdns(options: MdnsOptions): Promise<Mdns>;
  /** The RPC commands that Serf does not have. */
  rpcExtensions(context: ExtensionContext): RpcExtensions;
}
