/** The user-facing options of health checks, and their defaults. Times are in milliseconds. */

import type { CheckTls } from '../../checks/check-spec.ts';
import type { CheckResult } from '../../model/checks/check-result.ts';
import type { CheckStatus } from '../../model/services/service.ts';

/** The options that all kinds of checks share. Their defaults are in `checkDefaults`. */
export interface CheckOptions {
  /** A name that is unique within the service. Default: the kind of check, numbered if repeated (`http`, `http-2`). */
  readonly name?: string;
  /**
   * An id that is unique on the node, like Consul's `CheckID`. Default: the check's `name`, if you set a name and no
   * other check uses that name as its id. Otherwise the default is `service:SERVICE_ID` for a service with one check,
   * and `service:SERVICE_ID:CHECK_NAME` for a service with several checks.
   */
  readonly id?: string;
  /** A human-readable name of the check. It is visible on all nodes. */
  readonly title?: string;
  /** A human-readable description of the check. It is visible on all nodes. */
  readonly notes?: string;
  /** Maximum size of the check's output, in bytes. Longer output is truncated. Default and maximum 4,096. */
  readonly outputBytesMax?: number;
  /** The time between two runs. Default 10,000, or 1,000 for an `eventLoop` check. At least 100. */
  readonly intervalMs?: number;
  /** The timeout of one run. Default 5,000, or the interval if that is shorter. */
  readonly timeoutMs?: number;
  /** The random variation of the interval, as a fraction of `intervalMs`. Jitter spreads the load. Default 0.1. */
  readonly jitter?: number;
  /** How many good results in a row make a critical check recover. Default 2, or 1 for TTL and alias checks. */
  readonly rise?: number;
  /** How many bad results in a row make a check critical. Default 3, or 1 for TTL and alias checks. */
  readonly fall?: number;
  /** How many bad results in a row turn a passing check into `warning`. Must not exceed `fall`. Default: never. */
  readonly fallToWarning?: number;
  /** The status until the first result arrives. `rise` and `fall` do not apply to that result. Default `critical`. */
  readonly initialStatus?: CheckStatus;
  /**
   * Deregisters the service when the check has been critical for this long. A critical `initialStatus` does not start
   * this timer; only a critical result does. Default: never.
   */
  readonly deregisterCriticalAfterMs?: number;
}

/** PEM data as a string, or as the bytes that `readFileSync` returns. */
export type Pem = string | Uint8Array;

/** Certificates for a check over TLS. */
export interface CheckTlsInput extends Omit<CheckTls, 'ca' | 'cert' | 'key'> {
  readonly ca?: Pem;
  readonly cert?: Pem;
  readonly key?: Pem;
}

/** A health check. It has the common options, plus the options of exactly one of the following kinds of check. */
export type CheckInput = CheckOptions &
  (
    | {
        /**
         * An `http://` or `https://` URL, or a path such as `/health`. A path is requested at the service's own address
         * and port, with HTTPS if `tls` is given.
         */
        readonly http: string;
        readonly method?: string;
        readonly headers?: Readonly<Record<string, string>>;
        readonly body?: string;
        /** The HTTP status codes that count as passing. Default: 2xx is passing, and 429 is a warning. */
        readonly statuses?: readonly number[];
        /** A regular expression in RE2 syntax that must match some part of the body. */
        readonly match?: string;
        /** Whether to use HTTP/2 on connections without TLS. TLS connections negotiate the version. Default false. */
        readonly http2?: boolean;
        /** Whether to follow up to 10 redirects. Default false: a redirect is treated like any other status code. */
        readonly redirects?: boolean;
        readonly tls?: CheckTlsInput;
      }
    /** Connects to `host:port`; `true` means the service's own address. */
    | { readonly tcp: string | true; readonly tls?: CheckTlsInput }
    /** Calls the gRPC health check of `host:port` or `host:port/service`; `true` means the service's own address. */
    | { readonly grpc: string | true; readonly tls?: CheckTlsInput | true }
    /** Runs a command with its arguments, without a shell. */
    | {
        readonly script: readonly string[];
        readonly cwd?: string;
        readonly env?: Readonly<Record<string, string>>;
      }
    /**
     * The service must report its status at least once within this many milliseconds. This kind of check has no
     * interval, timeout or jitter.
     */
    | { readonly ttlMs: number }
    /**
     * Copies the status of the service with the id `service` on the node `node` (default: this node). If `service` is
     * omitted, the check copies the status of `node` itself. This kind of check has no interval, timeout or jitter.
     */
    | { readonly alias: { readonly service?: string; readonly node?: string } }
    /**
     * A function that runs on the main thread. If the function throws or rejects, the check is critical.
     * `signal` is aborted at the timeout.
     */
    | { readonly run: (signal: AbortSignal) => CheckResult | Promise<CheckResult> }
    /** Measures the main thread's event-loop delay. `true` means `{ warningMs: 500, criticalMs: 2_000 }`. */
    | { readonly eventLoop: true | { readonly warningMs?: number; readonly criticalMs?: number } }
  );

export const eventLoopDefaults = Object.freeze({
  intervalMs: 1_000,
  warningMs: 500,
  criticalMs: 2_000,
});
