/** The error class of Folkmoot, and all error codes. Invalid data from the network never makes Folkmoot throw. */

import type { ErrorDetails } from './error-details.ts';

/** The codes of a {@link FolkmootError}. */
export type ErrorCode =
  /** An option or argument is invalid. The message says how to correct it. `details`: `{ option, value }`. */
  | 'ERR_OPTION'
  /**
   * The node cannot listen on the address. The address is in use, belongs to another machine, or is not permitted.
   * `details`: `{ address, reason }`.
   */
  | 'ERR_BIND'
  /** No address could be joined. `details`: `{ failures }`, with a reason and a remedy for each address. */
  | 'ERR_JOIN'
  /**
   * The call is not possible in the current state, for example because the node has left or the registry is closed.
   * `details`: `{ state }`.
   */
  | 'ERR_STATE'
  /** The encoded tags of the node are larger than 512 bytes. `details`: `{ bytes, bytesMax }`. */
  | 'ERR_TAGS_SIZE'
  /** The event is too large to be gossiped; nothing was sent. `details`: `{ bytes, bytesMax }`. */
  | 'ERR_EVENT_SIZE'
  /** The query is too large to be gossiped. `details`: `{ bytes, bytesMax }`. */
  | 'ERR_QUERY_SIZE'
  /** The response to a query is too large. `details`: `{ bytes, bytesMax }`. */
  | 'ERR_RESPONSE_SIZE'
  /** The query has already been answered, or its deadline has passed. `details`: `{ id }`, if the query is still known. */
  | 'ERR_QUERY_CLOSED'
  /** An operation on encryption keys failed on at least one member. `details`: the `KeyReport`. */
  | 'ERR_KEYS'
  /** A service would exceed a limit of the registry. `details`: `{ limit, value, max }`. */
  | 'ERR_SERVICE_LIMIT'
  /** No instance of the service is offered. `details`: `{ service, known }`, and `rejected` with `where`. */
  | 'ERR_NO_INSTANCE'
  /**
   * An instance stopped answering during a request, and the instance's node has failed.
   * `details`: `{ service, id, node, address }`.
   */
  | 'ERR_INSTANCE_LOST'
  /** An agent answered an RPC command with an error. `details`: `{ command, error }`. */
  | 'ERR_RPC'
  /** An agent's RPC port cannot be reached, or the connection was lost. `details`: `{ address, reason }`. */
  | 'ERR_RPC_CONNECTION'
  /** Consul, etcd or ZooKeeper refused a request. `details`: `{ server, request, reason }`. */
  | 'ERR_BACKEND'
  /** The Consul, etcd or ZooKeeper server cannot be reached. `details`: `{ server, reason }`. */
  | 'ERR_BACKEND_CONNECTION'
  /** Too many operations are running or waiting. `details`: the name of the limit. */
  | 'ERR_OVERLOAD'
  /** An operation did not finish in time. `details`: `{ timeoutMs }`, if one timeout applied. */
  | 'ERR_TIMEOUT'
  /** Another node has the same name, and has won the members' vote. `details`: `{ name, matching, responses }`. */
  | 'ERR_NAME_CONFLICT'
  /** The version of Node.js is too old. `details`: `{ version }`. */
  | 'ERR_RUNTIME'
  /** The node's worker thread did not start, or has died. `details`: `{ restarts }`, if the thread has ended. */
  | 'ERR_WORKER';

/** A {@link FolkmootError} as plain data, so that it can be sent between threads. */
export interface ErrorRecord {
  readonly code: ErrorCode;
  readonly message: string;
  readonly details: Readonly<Record<string, unknown>>;
}

/** What every {@link FolkmootError} has, with the `details` of one code. */
export interface CodedError<Code extends ErrorCode> extends Error {
  readonly name: 'FolkmootError';
  readonly code: Code;
  /** The values that the message mentions. An error can have more than {@link ErrorDetails} lists for its code. */
  readonly details: ErrorDetails[Code] & Readonly<Record<string, unknown>>;
  /** Converts the error to plain data, which can be sent between threads. */
  toRecord(): ErrorRecord;
}

/** The constructor and the static methods of {@link FolkmootError}. */
export interface FolkmootErrorConstructor {
  new <Code extends ErrorCode>(
    code: Code,
    message: string,
    details?: Readonly<Record<string, unknown>>,
    options?: { readonly cause?: unknown },
  ): FolkmootError<Code>;
  /** A class cannot extend a union, so a subclass gets this signature. Its instances fit any code. */
  new (
    code: ErrorCode,
    message: string,
    details?: Readonly<Record<string, unknown>>,
    options?: { readonly cause?: unknown },
    // oxlint-disable-next-line typescript/no-explicit-any -- no other type fits each member of the union
  ): CodedError<any>;
  readonly prototype: FolkmootError;
  /** Whether `value` is a `FolkmootError`. Unlike `instanceof`, this also works across copies of the package. */
  is(this: void, value: unknown): value is FolkmootError;
  /** Creates an error from the result of `toRecord`. */
  from(this: void, record: ErrorRecord): FolkmootError;
}

const brand = Symbol.for('folkmoot.error');

/**
 * The class of all errors that Folkmoot throws. Use `code` to tell the errors apart.
 *
 * @example
 * ```ts
 * await node.setTags({ role: 'web' }).catch((error: unknown) => {
 *   if (!FolkmootError.is(error) || error.code !== 'ERR_TAGS_SIZE') throw error;
 *   console.log(`${error.details.bytes - error.details.bytesMax} bytes too many`);
 * });
 * ```
 */
export const FolkmootError: FolkmootErrorConstructor = class FolkmootError extends Error {
  override readonly name = 'FolkmootError';
  readonly code: ErrorCode;
  readonly details: Readonly<Record<string, unknown>>;
  readonly [brand] = true;

  constructor(
    code: ErrorCode,
    message: string,
    details: Readonly<Record<string, unknown>> = {},
    options?: { readonly cause?: unknown },
  ) {
    super(message, options);
    this.code = code;
    this.details = details;
  }

  static is(value: unknown): value is FolkmootError {
    return typeof value === 'object' && value !== null && brand in value;
  }

  static from(record: ErrorRecord): FolkmootError {
    return new FolkmootError(record.code, record.message, record.details);
  }

  toRecord(): ErrorRecord {
    return { code: this.code, message: this.message, details: this.details };
  }
} as FolkmootErrorConstructor; // The type of a class cannot be a union.

/** An error with one of the codes in `Code`. A check of `code` narrows `details`. */
export type FolkmootError<Code extends ErrorCode = ErrorCode> = Code extends ErrorCode
  ? CodedError<Code>
  : never;
