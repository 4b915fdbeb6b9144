/** The types of `error.details`. A field is optional unless every error with that code has it. */

import type { FailedAddress } from './exchange-failure.ts';

/** The `details` of a `FolkmootError`, by its `code`. */
export interface ErrorDetails {
  readonly ERR_OPTION: {
    readonly option: string;
    readonly value?: unknown;
    /** From `node.at`: the earliest time that the journal covers, in Unix milliseconds. */
    readonly reachesBackTo?: number;
  };
  readonly ERR_BIND: { readonly address: string; readonly reason: string };
  readonly ERR_JOIN: { readonly failures: readonly FailedAddress[] };
  readonly ERR_STATE: { readonly state: string };
  readonly ERR_TAGS_SIZE: { readonly bytes: number; readonly bytesMax: number };
  readonly ERR_EVENT_SIZE: { readonly bytes: number; readonly bytesMax: number };
  readonly ERR_QUERY_SIZE: { readonly bytes: number; readonly bytesMax: number };
  readonly ERR_RESPONSE_SIZE: { readonly bytes: number; readonly bytesMax: number };
  readonly ERR_QUERY_CLOSED: { readonly id?: number };
  /** A `KeyReport`. */
  readonly ERR_KEYS: {
    readonly kind: 'keys';
    readonly operation: 'install' | 'use' | 'remove' | 'list';
    readonly nodes: number;
    readonly responses: number;
    readonly errors: number;
    readonly messages: ReadonlyMap<string, string>;
    readonly keys: ReadonlyMap<string, number>;
    readonly primaryKeys: ReadonlyMap<string, number>;
    readonly startedWith?: ReadonlyMap<string, boolean>;
    readonly silent: readonly string[];
    readonly truncated: readonly string[];
  };
  readonly ERR_SERVICE_LIMIT: {
    readonly limit: string;
    readonly value: number;
    readonly max: number;
  };
  readonly ERR_NO_INSTANCE: {
    readonly service: string;
    /** The number of instances, healthy or not. */
    readonly known: number;
    /** The number of instances that `where` has rejected. */
    readonly rejected?: number;
    /** The instances that a client has tried. */
    readonly failures?: readonly {
      readonly node: string;
      readonly id: string;
      readonly address: string;
      readonly reason: string;
    }[];
  };
  readonly ERR_INSTANCE_LOST: {
    readonly service: string;
    readonly id: string;
    readonly node: string;
    readonly address: string;
  };
  readonly ERR_RPC: { readonly command: string; readonly error: string };
  readonly ERR_RPC_CONNECTION: { readonly address: string; readonly reason: string };
  readonly ERR_BACKEND: {
    readonly server: string;
    readonly request: string;
    readonly reason: string;
  };
  readonly ERR_BACKEND_CONNECTION: { readonly server: string; readonly reason: string };
  readonly ERR_OVERLOAD: {
    readonly limit?: string;
    readonly max?: number;
    /** If a retry budget is used up: the status of the last response. */
    readonly statusCode?: number;
  };
  readonly ERR_TIMEOUT: { readonly timeoutMs?: number };
  readonly ERR_NAME_CONFLICT: {
    readonly name: string;
    readonly matching: number;
    readonly responses: number;
  };
  readonly ERR_RUNTIME: { readonly version: string };
  readonly ERR_WORKER: { readonly restarts?: number };
}
