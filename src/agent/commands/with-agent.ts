/** Runs a subcommand against an agent: connects, handles Ctrl-C and prints errors. */

import type { Observable } from 'rxjs';

import { errorCode } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { rpcErrors } from '../../ports/rpc/protocol.ts';
import { untilAborted } from '../../system/tasks/until-aborted.ts';
import type { CommandContext } from './command-context.ts';
import { fail } from './subcommand.ts';

/** The exit code that shells use for a command ended by an interrupt. */
export const interrupted = 130;

/**
 * Connects to the agent, runs `work`, and closes the connection. If `work` rejects, prints the `failure` text and the
 * reason. Ctrl-C normally stops the wait for `work`. If `handlesInterrupt` is set, `work` must handle Ctrl-C itself.
 * `isOwn` marks a subcommand that Serf lacks, whose messages need not match Serf's.
 */
export async function withAgent(
  context: CommandContext,
  { handlesInterrupt = false, failure = 'Error', isOwn = false },
  work: (client: RpcClient) => Promise<number>,
): Promise<number> {
  let client: RpcClient;
  try {
    client = await context.connect();
  } catch (error) {
    if (context.signal.aborted) return interrupted;
    const hint = isOwn && errorCode(error) === 'ERR_RPC_CONNECTION' ? `\n${portRemedy}` : '';
    return fail(context, `Error connecting to Serf agent: ${reasonOf(error)}${hint}`);
  }
  try {
    const working = work(client).catch((error) => fail(context, `${failure}: ${reasonOf(error)}`));
    return await (handlesInterrupt ? working : untilAborted(working, context.signal));
  } catch (error) {
    if (!handlesInterrupt && context.signal.aborted) return interrupted;
    throw error;
  } finally {
    await client.close();
  }
}

/** Passes each value of a stream to `take`. Resolves to `true` when the stream ends, or to `false` on an abort. */
export function untilOver<T>(
  value$: Observable<T>,
  signal: AbortSignal,
  take: (value: T) => void,
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const following = value$.subscribe({
      next: take,
      error: (error: Error) => (signal.aborted ? resolve(false) : reject(error)),
      complete: () => resolve(true),
    });
    const stop = (): void => {
      following.unsubscribe();
      resolve(false);
    };
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
  });
}

/** Returns the message to show for an error. Rethrows unexpected errors, so that their stack is shown. */
export function reasonOf(error: unknown): string {
  if (!FolkmootError.is(error)) throw error;
  const agentError = error.details['error'];
  if (error.code !== 'ERR_RPC' || typeof agentError !== 'string') return error.message;
  return keyErrors.has(agentError) ? `${agentError}\n${keyRemedy}` : agentError;
}

const portRemedy =
  "A program that embeds a node has no RPC port until it opens one: import { serveRpc } from 'folkmoot/rpc', and call await serveRpc(node).";

const keyErrors: ReadonlySet<string> = new Set([
  rpcErrors.authRequired,
  rpcErrors.invalidAuthToken,
]);
const keyRemedy =
  "Give the agent's rpc_auth by FOLKMOOT_RPC_AUTH or -rpc-auth (which others see in the list of processes).";
