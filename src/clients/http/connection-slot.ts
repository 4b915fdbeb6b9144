/** Makes Node's agents count connections that are still being established, by a placeholder among their sockets. */

import type { Agent, ClientRequestArgs } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

export type OnSocket = (error: Error | null, socket: Duplex) => void;

/** A property of Node's agents that its types do not declare. */
interface Counted {
  totalSocketCount: number;
}

/** Whether the agent may not open another connection (`maxTotalSockets`). */
export function isFull(agent: Agent & Partial<Counted>): boolean {
  return (agent.totalSocketCount ?? 0) >= agent.maxTotalSockets;
}

/**
 * Passes a connection to Node's agent as soon as it is established. Agents count a socket (`maxSockets`) from
 * when they get it, which for their own sockets is at once. So a placeholder is counted until there is a
 * connection.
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
      // An agent turns to the next waiting requests only when a socket closes. So it gets a socket even after
      // a failure, which is then destroyed with the error. Until then, the socket buffers what the request
      // writes.
      const failed = Object.assign(new Socket(), { connecting: true });
      failed.on('error', () => undefined);
      onSocket(null, failed);
      // The request listens for errors only from the next tick on.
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
