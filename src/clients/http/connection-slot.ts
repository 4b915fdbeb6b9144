/** Gives Node's agent a dummy socket for each pending connection, so that the agent's socket limits still apply. */

import type { Agent, ClientRequestArgs } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

export type OnSocket = (error: Error | null, socket: Duplex) => void;

/** The socket count of a Node.js HTTP agent. Node's type declarations omit this property. */
interface Counted {
  totalSocketCount: number;
}

/** Whether the agent has reached `maxTotalSockets`, and so cannot open another connection. */
export function isFull(agent: Agent & Partial<Counted>): boolean {
  return (agent.totalSocketCount ?? 0) >= agent.maxTotalSockets;
}

/**
 * Waits for the promise `connecting`, and then gives the socket to Node's agent. Meanwhile the agent holds a dummy
 * socket, so that the pending connection counts towards `maxSockets`.
 */
export function answer(
  agent: Agent & Partial<Counted>,
  options: ClientRequestArgs,
  connecting: Promise<Duplex>,
  onSocket: OnSocket,
): void {
  const release = takeSlot(agent, agent.getName(options));
  connecting.then(
    (socket) => {
      release();
      onSocket(null, socket);
    },
    (error: Error) => {
      release();
      // Node's agent starts its next queued request only when a socket closes. So give the agent a dummy socket, and
      // destroy that socket with the error. `connecting: true` makes the socket buffer writes in the meantime.
      const failed = Object.assign(new Socket(), { connecting: true });
      failed.on('error', () => undefined);
      onSocket(null, failed);
      // Wait two ticks before raising the error, because the request attaches its error listener in the first tick.
      process.nextTick(() => process.nextTick(() => failed.destroy(error)));
    },
  );
}

function takeSlot(agent: Agent & Partial<Counted>, name: string): () => void {
  const sockets = agent.sockets as Record<string, Socket[] | undefined>;
  const placeholder = new Socket();
  const before = sockets[name];
  if (before === undefined) sockets[name] = [placeholder];
  else before.push(placeholder);
  count(agent, 1);
  return () => {
    const now = sockets[name];
    const at = now?.indexOf(placeholder) ?? -1;
    if (now === undefined || at === -1) return;
    now.splice(at, 1);
    if (now.length === 0) delete sockets[name];
    count(agent, -1);
  };
}

function count(agent: Partial<Counted>, more: number): void {
  if (agent.totalSocketCount !== undefined) agent.totalSocketCount += more;
}
