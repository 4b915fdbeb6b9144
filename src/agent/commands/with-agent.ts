/** Runs the work of a subcommand with an agent: connects, handles interrupts and words the errors. */

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { rpcErrors } from '../../ports/rpc/protocol.ts';
import type { CommandContext } from './command-context.ts';
import { fail } from './subcommand.ts';

/** The exit code that shells use for a command ended by an interrupt. */
export const interrupted = 130;

/**
 * Connects, works, and closes the connection. On Ctrl-C, work that `handlesInterrupt` has to end by
 * itself. Other work is abandoned, while the agent continues what it was asked to do.
 */
export async function withAgent(
  context: CommandContext,
  work: (client: RpcClient) => Promise<number>,
  { handlesInterrupt = false } = {},
): Promise<number> {
  let client: RpcClient;
  try {
    client = await context.connect();
  } catch (error) {
    if (context.signal.aborted) return interrupted;
    return fail(context, `Error connecting to Serf agent: ${reasonOf(error)}`);
  }
  try {
    const working = work(client);
    return await (handlesInterrupt ? working : Promise.race([working, untilAborted(context)]));
  } finally {
    await client.close();
  }
}

function untilAborted({ signal }: CommandContext): Promise<number> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(interrupted);
    signal.addEventListener('abort', () => resolve(interrupted), { once: true });
  });
}

/**
 * The agent's own error message, or ours. Rethrows errors that are faults of this program, with
 * their stack.
 */
export function reasonOf(error: unknown): string {
  if (!FolkmootError.is(error)) throw error;
  const said = error.details['error'];
  if (error.code !== 'ERR_RPC' || typeof said !== 'string') return error.message;
  return keyErrors.has(said) ? `${said}\n${keyRemedy}` : said;
}

const keyErrors: ReadonlySet<string> = new Set([
  rpcErrors.authRequired,
  rpcErrors.invalidAuthToken,
]);
const keyRemedy =
  "Give the agent's rpc_auth by FOLKMOOT_RPC_AUTH or -rpc-auth (which others see in the list of processes).";
