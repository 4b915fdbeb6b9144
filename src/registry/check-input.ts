/** Health checks as users write them, and their defaults. Times are in milliseconds. */

import type { CheckTiming, CheckTls } from '../checks/check-spec.ts';
import type { CheckResult } from '../model/check-result.ts';
import type { CheckStatus } from '../model/service.ts';

/** The options that all kinds of checks share. Their defaults are in `checkDefaults`. */
export interface CheckOptions {
  /** Unique among the checks of the service. Default: the kind, numbered if there are several. */
  readonly name?: string;
  /**
   * Unique among the checks of the node: Consul's `CheckID`. Default: the given name if it is free, else
   * `service:` and the id of the service, followed by the name if that has several checks.
   */
  readonly id?: string;
  /** A name for people, which all nodes see. */
  readonly title?: string;
  /** A description for people, which all nodes see. */
  readonly notes?: string;
  /** The number of bytes of its output that are kept. Default and maximum 4,096. */
  readonly outputBytesMax?: number;
  /** The time between two runs. Default 10,000; for `eventLoop` 1,000. At least 100. */
  readonly intervalMs?: number;
  /** The longest that a run may take. Default 5,000 or the interval, if that is shorter. */
  readonly timeoutMs?: number;
  /**
   * The share of the interval by which runs are shifted at random, so that checks do not run all at once.
   * Default 0.1.
   */
  readonly jitter?: number;
  /**
   * The number of good results in a row after which a critical check is no longer critical. Default 2; for
   * `ttl` 1.
   */
  readonly rise?: number;
  /** The number of bad results in a row after which a check is critical. Default 3; for `ttl` 1. */
  readonly fall?: number;
  /** The number of bad results in a row after which a passing check warns, until `fall` is reached. Default: never. */
  readonly fallToWarning?: number;
  /** The status until the first result, which takes effect regardless of `rise` and `fall`. Default `critical`. */
  readonly initialStatus?: CheckStatus;
  /**
   * Deregisters the service when the check has been critical for this long. The time counts from a critical
   * result, not from the initial status. Default: never.
   */
  readonly deregisterCriticalAfterMs?: number;
}

/** The text of a file in PEM, or its bytes as `readFileSync` gives them. */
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
         * A URL with `http://` or `https://`, or a path such as `/health`, which is requested at the
         * service's own address and port, by https if `tls` is given.
         */
        readonly http: string;
        readonly method?: string;
        readonly headers?: Readonly<Record<string, string>>;
        readonly body?: string;
        /** Status codes that pass. Default: 2xx pass, 429 warns. */
        readonly statuses?: readonly number[];
        /** A regular expression in RE2 syntax that must match some part of the body. */
        readonly match?: string;
        /** Use HTTP/2 even without TLS, which is needed to negotiate the version. Default false. */
        readonly http2?: boolean;
        /** Follow redirects, at most 10. Default false: their status is judged like any other. */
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
     * Has the status of another service, by its id, or without `service` of a node itself. `node` is this
     * node by default. Has no interval, timeout or jitter.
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

/** The defaults of `ttl` checks and aliases: a report takes effect at once, and so does a missing one. */
export const ttlDefaults = Object.freeze({ rise: 1, fall: 1 });

export const eventLoopDefaults = Object.freeze({
  intervalMs: 1_000,
  warningMs: 500,
  criticalMs: 2_000,
});
