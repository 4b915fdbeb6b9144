/** Type definitions for validated health checks. A check is plain data, so it can be sent to another thread. */

import type { CheckTiming } from '../options/machine-defaults.ts';
import type { CheckStatus, CheckSummary, ServiceRecord } from '../model/services/service.ts';

/** Maximum value of any duration in a check's options: 100 years. */
export const checkTimeMsMax = 100 * 365 * 24 * 3_600_000;

/** TLS settings of a check. Certificates and keys are PEM strings. */
export interface CheckTls {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** The host name or IP address that the server's certificate must have. Default: the host that is dialled. */
  readonly servername?: string;
  /** Whether to accept any certificate. Default false. */
  readonly skipVerify?: boolean;
}

/** What a check does when it runs. There is one variant for each kind of check. */
export type CheckProbe =
  /** Sends an HTTP request. By default, as in Consul, 2xx passes, 429 is a warning, and other codes are critical. */
  | {
      readonly kind: 'http';
      readonly url: string;
      readonly method: string;
      readonly headers: Readonly<Record<string, string>>;
      readonly body?: string;
      /** The status codes that count as passing. If the list is empty, 2xx is passing and 429 is a warning. */
      readonly statuses: readonly number[];
      /** A regular expression (RE2) that must match within the first `checkBodyBytesMax` bytes of the response body. */
      readonly match?: string;
      /** Whether to use HTTP/2 without TLS. */
      readonly http2?: boolean;
      /** Whether to follow redirects. If not, a redirect is judged by its status code, like any other response. */
      readonly redirects?: boolean;
      readonly tls?: CheckTls;
    }
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number; readonly tls?: CheckTls }
  /** Calls `grpc.health.v1.Health/Check`. The check passes if the answer is `SERVING`. */
  | {
      readonly kind: 'grpc';
      readonly host: string;
      readonly port: number;
      /** The gRPC service to ask about. If empty, the check asks about the whole server. */
      readonly service: string;
      readonly tls?: CheckTls;
    }
  /** Runs a command without a shell. As in Consul, exit code 0 is passing, 1 is a warning, and others are critical. */
  | {
      readonly kind: 'script';
      readonly command: readonly string[];
      readonly cwd?: string;
      readonly env?: Readonly<Record<string, string>>;
    }
  /** Becomes critical if the service does not report within `ttlMs`. */
  | { readonly kind: 'ttl'; readonly ttlMs: number }
  /**
   * Copies the status of another service. An empty `node` means the local node. An empty `service` means that the
   * node's own status is copied.
   */
  | { readonly kind: 'alias'; readonly service: string; readonly node: string }
  /** Calls a user's function on the main thread. */
  | { readonly kind: 'function' }
  /** Checks the delay of the main thread's event loop. */
  | { readonly kind: 'event-loop'; readonly warningMs: number; readonly criticalMs: number };

export interface CheckSpec extends CheckTiming {
  /** The check's name, which is unique among the checks of one service instance. */
  readonly name: string;
  /** The check's id, which is unique among all checks on the node. Defaults to the name. */
  readonly id?: string;
  readonly title?: string;
  readonly notes?: string;
  /** Maximum number of bytes of output to keep. Defaults to `checkOutputBytesMax`. */
  readonly outputBytesMax?: number;
  readonly probe: CheckProbe;
}

/** The initial status and output of a check, used until its first result. Overrides `initialStatus`. */
export interface CheckStart {
  readonly name: string;
  /** The initial status. If omitted, the status and the output come from the existing check with the same name. */
  readonly status?: CheckStatus;
  readonly output?: string;
  /** The time within which a TTL check must receive its first status report. Defaults to the whole TTL. */
  readonly ttlLeftMs?: number;
}

/** An instance's mode (such as `serving`), and the reasons why the instance or its node is in maintenance. */
export type ModeState = Pick<ServiceRecord, 'mode' | 'maintenanceReason' | 'nodeMaintenanceReason'>;

/** A service instance to register. */
export interface RegistrationSpec {
  readonly record: Omit<ServiceRecord, 'checks'>;
  readonly checks: readonly CheckSpec[];
  /** Maximum size of the encoded service record. The record must fit for every possible status of its checks. */
  readonly recordBytesMax?: number;
  /** The last known statuses of the checks. They become the initial statuses after the worker thread restarts. */
  readonly resumed?: readonly CheckSummary[];
  /** Whether the mode and the statuses were saved by an earlier process, so that their ages are unknown. */
  readonly isRestored?: boolean;
  /** The checks that must restart even if their definition is unchanged, for example to reset a TTL timer. */
  readonly starts?: readonly CheckStart[];
  /** Whether the service has no other healthy instance, and so must not lose this one to a timeout. */
  readonly isNeeded?: boolean;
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
