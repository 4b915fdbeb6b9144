/**
 * The main thread's handle to one engine, which runs in a worker thread or on the main thread itself. If the engine is
 * lost (ends unexpectedly), the supervisor starts a new instance.
 */

import { errorMessage } from '../model/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import type { ToEngine, ToHost } from './port-protocol.ts';
import type { RuntimeOptions } from './runtime.ts';

/** Why an engine instance ended unexpectedly. */
export interface Loss {
  readonly reason: string;
  /** The error to report to the caller. It is set only if the caller can do something about it. */
  readonly error: FolkmootError | undefined;
}

/** Receives the messages of an engine instance. */
export interface InstanceListener {
  message(message: ToHost): void;
  /**
   * Optional replacement for `message`. It receives a worker thread's message still encoded, so that the listener can
   * call `decode` later.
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
  /** Tells the engine that its output batch with this number, and all earlier batches, have been processed. */
  taken(batch: number): void;
  /** Closes the sockets and ends the engine. Idempotent; never rejects. */
  close(): Promise<void>;
  ref(): void;
  unref(): void;
}

/** Starts an engine instance. The listener receives `started` or `lost`. */
export type Launch = (options: RuntimeOptions, listener: InstanceListener) => EngineInstance;

export function lossOf(cause: unknown): Loss {
  return {
    reason: errorMessage(cause),
    error: FolkmootError.is(cause) ? cause : undefined,
  };
}
