/**
 * One engine instance as the main thread sees it, in a worker thread or inline. The supervisor starts a new
 * one when it is lost.
 */

import { errorMessage } from '../model/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import type { ToEngine, ToHost } from './port-protocol.ts';
import type { RuntimeOptions } from './runtime.ts';

/** Why an engine instance ended unexpectedly. */
export interface Loss {
  readonly reason: string;
  /** The error to report to the caller, if the caller can act on it. */
  readonly error: FolkmootError | undefined;
}

/** Receives the messages of an engine instance. */
export interface InstanceListener {
  message(message: ToHost): void;
  /**
   * If present, it is called instead of `message` for messages from a thread. The listener calls `decode` when it has
   * time.
   */
  encodedMessage?(decode: () => ToHost): void;
  /**
   * The engine has ended and its sockets are closed. Called at most once, as the last event, and not after
   * {@link EngineInstance.close}.
   */
  lost(loss: Loss): void;
}

export interface EngineInstance {
  post(message: ToEngine): void;
  /** Acknowledges the batch with this number and all before it. */
  taken(batch: number): void;
  /** Closes the sockets and ends the engine. Idempotent; never rejects. */
  close(): Promise<void>;
  ref(): void;
  unref(): void;
}

/** Starts an engine instance. The listener receives `started` or `lost`. */
export type Launch = (options: RuntimeOptions, listener: InstanceListener) => EngineInstance;

/** Converts a thrown value to a loss. */
export function lossOf(cause: unknown): Loss {
  return {
    reason: errorMessage(cause),
    error: FolkmootError.is(cause) ? cause : undefined,
  };
}
