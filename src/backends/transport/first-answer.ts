/** Finds a server that answers, with staggered attempts as in Happy Eyeballs (RFC 8305, section 5). */

import { Deferred } from '../../utils/deferred.ts';
import { abortable } from '../../node/abort.ts';

/** The head start of each server. It is twice the RFC's, because an attempt includes TLS and a request. */
export const headStartMs = 500;

/**
 * Asks `first`, and then the other servers in turn: at once after a failure, and otherwise after a head start. Returns
 * the first answer, and aborts the other attempts. Rejects when every server has failed.
 */
export async function firstAnswer<Server, Answer>(
  servers: readonly Server[],
  first: Server,
  signal: AbortSignal,
  ask: (server: Server, signal: AbortSignal) => Promise<Answer>,
): Promise<readonly [Server, Answer]> {
  const at = servers.indexOf(first);
  const waiting = [...servers.slice(at), ...servers.slice(0, at)];
  const running = new Set<AbortController>();
  const failed = new Set<Server>();
  const result = new Deferred<readonly [Server, Answer]>();
  let timer: NodeJS.Timeout | undefined;
  const askNext = async (): Promise<void> => {
    clearTimeout(timer);
    timer = setTimeout(() => void askNext(), headStartMs);
    const server = waiting.shift();
    if (server === undefined) return;
    const attempt = new AbortController();
    running.add(attempt);
    try {
      result.resolve([server, await ask(server, attempt.signal)]);
    } catch (error) {
      if (attempt.signal.aborted) return;
      failed.add(server);
      // This server may come up long before a silent one times out.
      waiting.push(server);
      if (failed.size === servers.length) result.reject(error);
      else if (waiting.some((other) => !failed.has(other))) void askNext();
    } finally {
      running.delete(attempt);
    }
  };
  signal.throwIfAborted();
  void askNext(); // Never rejects: failures go to `result`.
  try {
    return await abortable(result.promise, signal);
  } finally {
    clearTimeout(timer);
    for (const attempt of running) attempt.abort();
  }
}
