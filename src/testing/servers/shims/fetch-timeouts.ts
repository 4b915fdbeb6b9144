/** The timeouts and the errors that the `fetch` of Node.js has from undici. */

import type { ClientRequest, IncomingMessage } from 'node:http';

import type { VirtualProcess } from '../process/virtual-process.ts';
import type { VirtualTimer } from '../process/virtual-timer.ts';

const timeoutMs = { Connect: 10_000, Headers: 300_000, Body: 300_000 } as const;

/** Calls `fail` if the connection, the headers or the next part of the body take too long. */
export function watchTimeouts(
  process: VirtualProcess,
  outgoing: ClientRequest,
  fail: (error: Error) => void,
): void {
  let timer: VirtualTimer | undefined;
  const waitFor = (stage: keyof typeof timeoutMs, isOwnDelay?: () => boolean): void => {
    timer?.close();
    timer = process.setTimer(() => {
      const code = `UND_ERR_${stage.toUpperCase()}_TIMEOUT`;
      if (isOwnDelay?.() === true) timer?.refresh();
      else fail(undiciError(`${stage}TimeoutError`, code, `${stage} Timeout Error`));
    }, timeoutMs[stage]);
  };
  const waitForHeaders = (): void =>
    waitFor('Headers', () => !outgoing.writableEnded && !outgoing.writableNeedDrain);
  outgoing.once('socket', (socket) => {
    if (!socket.connecting) return waitForHeaders();
    waitFor('Connect');
    socket.once('connect', waitForHeaders);
  });
  outgoing.once('finish', () => timer?.refresh());
  outgoing.once('response', (response: IncomingMessage) => {
    waitFor('Body', () => response.isPaused());
    const refresh = (): void => void timer?.refresh();
    response.on('data', refresh).on('resume', refresh);
  });
  outgoing.once('close', () => timer?.close());
}

/** `node:http` reports an orderly close before the end of a response as a reset, but names no system call. */
export function asFetchError(error: NodeJS.ErrnoException): Error {
  const isClose = error.code === 'ECONNRESET' && error.syscall === undefined;
  return isClose ? undiciError('SocketError', 'UND_ERR_SOCKET', 'other side closed') : error;
}

function undiciError(name: string, code: string, message: string): Error {
  return Object.assign(new Error(message), { name, code });
}
