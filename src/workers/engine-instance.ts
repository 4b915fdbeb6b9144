/**
 * The main thread's handle to one engine, which runs in a worker thread or on the main thread. If the engine crashes,
 * the supervisor starts a new instance.
 */

import { errorMessage } from '../utils/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import type { ToEngine, ToHost } from './channel/port-protocol.ts';
import type { RuntimeOptions } from './runtime.ts';

/** Why an engine instance ended unexpectedly. */
export interface Loss {
  readonly reason: string;
  /** The error to report to the user's code. Set only if the user can fix the problem. */
  readonly error: FolkmootError | undefined;
}

/** Receives the messages of an engine instance. */
export interface InstanceListener {
  message(message: ToHost): void;
  /**
   * Receives a worker thread's messages in encoded form. If this method is defined, it is called instead of `message`.
   * The listener can postpone the work of decoding by calling `decode` later.
   */
  encodedMessage?(decode: () => ToHost): void;
  /**
   * Reports that the engine has ended and its sockets are closed. Called at most once, as the last event. Never called
   * after {@link EngineInstance.close}.
   */
  lost(loss: Loss): void;
}

export interface EngineInstance {
  post(message: ToEngine): void;
  /** Tells the engine that the main thread has processed batch number `batch` and all earlier batches. */
  taken(batch: number): void;
  /** Closes the sockets and ends the engine. Idempotent; never rejects. */
  close(): Promise<void>;
  ref(): void;
  unref(): void;
}

/** Starts an engine instance. The listener then gets a `started` message, or a `lost` call if the start fails. */
export type Launch = (options: RuntimeOptions, listener: InstanceListener) => EngineInstance;

export function lossOf(cause: unknown): Loss {
  return {
    reason: errorMessage(cause),
    error: FolkmootError.is(cause) ? cause : undefined,
  };
}
