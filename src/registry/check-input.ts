/** Health checks as users write them, and their defaults. Times are in milliseconds. */

import type { CheckTiming, CheckTls } from '../checks/check-spec.ts';
import type { CheckResult } from '../model/check-result.ts';
import type { CheckStatus } from '../model/service.ts';

/** The options that all kinds of checks share. Their defaults are in `checkDefaults`. */
export interface CheckOptions {
  /** Unique among the checks of the service. Default: the kind, numbered if there are several. */
  readonly name?: string;
  /**
   * Unique among the checks of the node. This is Consul's `CheckID`. Default: the given `name` if no other check has
   * that id, otherwise `service:ID`, or `service:ID:NAME` if the service has several checks.
   */
  readonly id?: string;
  /** A name for people, which all nodes see. */
  readonly title?: string;
  /** A description for people, which all nodes see. */
  readonly notes?: string;
  /** How many bytes of the check's output are kept. Default and maximum 4,096. */
  readonly outputBytesMax?: number;
  /** The time between two runs. Default 10,000; for `eventLoop` 1,000. At least 100. */
  readonly intervalMs?: number;
  /** The timeout of one run. Default 5,000, or the interval if that is shorter. */
  readonly timeoutMs?: number;
  /** The fraction of the interval by which runs are shifted at random, to spread the load. Default 0.1. */
  readonly jitter?: number;
  /** How many good results in a row make a critical check recover. Default 2; for `ttl` 1. */
  readonly rise?: number;
  /** How many bad results in a row make a check critical. Default 3; for `ttl` 1. */
  readonly fall?: number;
  /** The number of bad results in a row after which a passing check warns, until `fall` is reached. Default: never. */
  readonly fallToWarning?: number;
  /** The status before the first result. That result ignores `rise` and `fall`. Default `critical`. */
  readonly initialStatus?: CheckStatus;
  /**
   * Deregisters the service when the check has been critical for this long. The time counts from a critical
   * result, not from the initial status. Default: never.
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

/** A health check: its options, and exactly one of these kinds. */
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
        /** Status codes that pass. Default: 2xx pass, 429 warns. */
        readonly statuses?: readonly number[];
        /** A regular expression in RE2 syntax that must match some part of the body. */
        readonly match?: string;
        /** Use HTTP/2 without TLS. With TLS, the version is negotiated. Default false. */
        readonly http2?: boolean;
        /** Follow up to 10 redirects. Default false: a redirect is treated like any other status code. */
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
     * The service must report its status at least once within this many milliseconds. Has no interval,
     * timeout or jitter.
     */
    | { readonly ttlMs: number }
    /**
     * Copies the status of the service with the id `service`, or of a node if `service` is omitted. `node` defaults to
     * this node. Has no interval, timeout or jitter.
     */
    | { readonly alias: { readonly service?: string; readonly node?: string } }
    /**
     * A function that runs on the main thread. The check is critical if it throws or rejects. `signal` is
     * aborted at the timeout.
     */
    | { readonly run: (signal: AbortSignal) => CheckResult | Promise<CheckResult> }
    /** Measures the delay of the main thread's event loop. `true`: warning from 500 ms, critical from 2,000 ms. */
    | { readonly eventLoop: true | { readonly warningMs?: number; readonly criticalMs?: number } }
  );

/** The defaults of all kinds of checks except `ttl`. A check of the event loop runs each second. */
export const checkDefaults: CheckTiming = Object.freeze({
  intervalMs: 10_000,
  timeoutMs: 5_000,
  jitter: 0.1,
  rise: 2,
  fall: 3,
  initialStatus: 'critical',
  deregisterCriticalAfterMs: undefined,
});

/** The defaults of `ttl` and alias checks: a single report, or a single missed report, changes the status. */
export const ttlDefaults = Object.freeze({ rise: 1, fall: 1 });

export const eventLoopDefaults = Object.freeze({
  intervalMs: 1_000,
  warningMs: 500,
  criticalMs: 2_000,
});
