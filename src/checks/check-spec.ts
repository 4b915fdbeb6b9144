/** The types of validated health checks: plain data that can be sent to the thread that runs them. */

import type { CheckStatus, CheckSummary, ServiceRecord } from '../model/service.ts';

/** Maximum value of any duration in a check's options: 100 years. */
export const checkTimeMsMax = 100 * 365 * 24 * 3_600_000;

/** Settings common to all kinds of checks. */
export interface CheckTiming {
  /** The time from the start of one run to the start of the next. */
  readonly intervalMs: number;
  /** A run that takes longer is aborted and counts as critical. */
  readonly timeoutMs: number;
  /** The fraction of the interval, 0 … 1, by which each run is shifted at random. */
  readonly jitter: number;
  /** Successful runs in a row after which a critical check recovers. */
  readonly rise: number;
  /** Failed runs in a row after which a check becomes critical. */
  readonly fall: number;
  /** Failed runs in a row after which a passing check warns, until `fall` is reached; absent: never. */
  readonly fallToWarning?: number;
  /** The status until the first run has ended. The result of that run counts immediately. */
  readonly initialStatus: CheckStatus;
  /** The service is deregistered once this check has been critical for so long; `undefined`: never. */
  readonly deregisterCriticalAfterMs: number | undefined;
}

/** TLS settings of a check. Certificates and keys are PEM strings. */
export interface CheckTls {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly servername?: string;
  /** Whether to accept any certificate. Default false. */
  readonly skipVerify?: boolean;
}

/** What a check does, by kind. */
export type CheckProbe =
  /**
   * Passes for 2xx, warns for 429, and is critical otherwise (Consul's rule), unless `statuses` lists the
   * passing codes.
   */
  | {
      readonly kind: 'http';
      readonly url: string;
      readonly method: string;
      readonly headers: Readonly<Record<string, string>>;
      /** The body of the request. */
      readonly body?: string;
      /** The status codes that pass. If empty, 2xx passes and 429 warns. */
      readonly statuses: readonly number[];
      /** A regular expression (RE2) that must match within the first `checkBodyBytesMax` of the body. */
      readonly match?: string;
      /** HTTP/2 without TLS. */
      readonly http2?: boolean;
      /** Whether redirects are followed. Otherwise they are judged like any other response. */
      readonly redirects?: boolean;
      readonly tls?: CheckTls;
    }
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number; readonly tls?: CheckTls }
  /** Calls `grpc.health.v1.Health/Check`; SERVING passes. */
  | {
      readonly kind: 'grpc';
      readonly host: string;
      readonly port: number;
      /** The gRPC service to ask about. If empty, the check asks about the whole server. */
      readonly service: string;
      readonly tls?: CheckTls;
    }
  /** Runs a command without a shell. Exit code 0 passes, 1 warns, others are critical (as in Nagios and Consul). */
  | {
      readonly kind: 'script';
      readonly command: readonly string[];
      readonly cwd?: string;
      readonly env?: Readonly<Record<string, string>>;
    }
  /** Becomes critical if the service does not report within `ttlMs`. */
  | { readonly kind: 'ttl'; readonly ttlMs: number }
  /** Copies the status of another service or node. Empty `service` means the node; empty `node` means this node. */
  | { readonly kind: 'alias'; readonly service: string; readonly node: string }
  /** Calls a function on the main thread, requested through `runCheck`. */
  | { readonly kind: 'function' }
  /** Checks the delay of the main thread's event loop. */
  | { readonly kind: 'event-loop'; readonly warningMs: number; readonly criticalMs: number };

export interface CheckSpec extends CheckTiming {
  /** Unique among the checks of one service instance. */
  readonly name: string;
  /** Unique among the checks of the node. Defaults to the name. */
  readonly id?: string;
  readonly title?: string;
  readonly notes?: string;
  /** How many bytes of the output are kept. Defaults to the maximum. */
  readonly outputBytesMax?: number;
  readonly probe: CheckProbe;
}

/** What a check shows until its first result, in place of its initial status. */
export interface CheckStart {
  readonly name: string;
  /** If absent, the check keeps the current status and output of the check with this name. */
  readonly status?: CheckStatus;
  readonly output?: string;
  /** The time that a TTL check has for its first report. Defaults to the whole TTL. */
  readonly ttlLeftMs?: number;
}

/** The mode of an instance, and the reasons for a maintenance. */
export type ModeState = Pick<ServiceRecord, 'mode' | 'maintenanceReason' | 'nodeMaintenanceReason'>;

/** A service instance to register. */
export interface RegistrationSpec {
  readonly record: Omit<ServiceRecord, 'checks'>;
  readonly checks: readonly CheckSpec[];
  /** Maximum size of the encoded record, whatever the statuses of its checks are. */
  readonly recordBytesMax?: number;
  /** The last statuses of its checks, to continue from after a restart of the engine's thread. */
  readonly resumed?: readonly CheckSummary[];
  /** Checks that restart even if they have not changed, for example to restart a TTL. */
  readonly starts?: readonly CheckStart[];
}

/** Returns the part of a check that is gossiped to all nodes. */
export function summaryOf(spec: CheckSpec, status: CheckStatus): CheckSummary {
  const { name, id = name, title = '', notes = '', probe } = spec;
  return {
    name,
    status,
    kind: probe.kind,
    ...(id !== name && { id }),
    ...(title !== '' && { title }),
    ...(notes !== '' && { notes }),
  };
}
