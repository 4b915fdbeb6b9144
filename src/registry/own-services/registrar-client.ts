/** Sends requests to the registrar. Retries a request if the engine's thread dies. */

import type { RegistrarRequest } from '../../checks/registrar-protocol.ts';
import { errorCode } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import type { OutputsResponse } from '../../model/services/status-history.ts';
import type { NodeInternals } from '../../node/internals.ts';

/** Maximum number of attempts for one request. A request is retried only if the engine's thread dies. */
export const registrarTriesMax = 3;

/**
 * Sends a request to the registrar. `what` describes the request for error messages, such as "register a service".
 * `prepare` runs before each attempt. Use `prepare` to resend state that the registrar has lost in a restart.
 */
export type AskRegistrar = (
  what: string,
  request: () => RegistrarRequest,
  prepare?: () => Promise<void>,
) => Promise<OutputsResponse>;

/**
 * Creates the function that sends requests to the registrar. Retrying is safe, because requests are idempotent. Each
 * attempt builds the request again by calling `request`, so a retry sends the current state.
 *
 * @throws FolkmootError the error of the registrar. `ERR_STATE` if the node is not running. `ERR_WORKER` if the
 * engine's thread dies in every attempt.
 */
export function registrarClient({
  commands,
  runtime,
}: Pick<NodeInternals, 'commands' | 'runtime'>): AskRegistrar {
  return async (what, request, prepare) => {
    for (let tries = 1; ; tries += 1) {
      await commands.admit(what, undefined);
      try {
        await prepare?.();
        const reply = await runtime.registrar(request());
        if (reply.ok) return { outputs: reply.outputs, history: reply.history };
        throw FolkmootError.from(reply.error);
      } catch (error) {
        if (errorCode(error) !== 'ERR_WORKER' || tries >= registrarTriesMax) throw error;
      }
    }
  };
}

/** A rejection handler for a call that has nothing left to do if an earlier call has deregistered the service. */
export function ignoreDeregistered(error: unknown): undefined {
  if (FolkmootError.is(error) && error.details['state'] === 'deregistered') return undefined;
  throw error;
}
