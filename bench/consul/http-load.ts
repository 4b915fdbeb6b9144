/** Asks an HTTP server the same again and again, by several connections, and counts the responses a second. */

import { once } from 'node:events';
import { connect } from 'node:net';
import type { Load } from './load.ts';

/** What follows the last chunk of a response without a length. JSON has no such line ends. */
const lastChunk = Buffer.from('\r\n0\r\n\r\n');
const headEnd = Buffer.from('\r\n\r\n');

/**
 * One client: it sends the next request when the last one is answered. Returns what ends it. A response is not parsed further than is needed
 * to see its end, so that the server is measured, and not the client.
 */
export async function httpClient(
  { address, question }: Load,
  answered: () => void,
): Promise<() => void> {
  const colon = address.lastIndexOf(':');
  const socket = connect(Number(address.slice(colon + 1)), address.slice(0, colon));
  socket.setNoDelay(true);
  await once(socket, 'connect');
  const request = Buffer.from(`GET ${question} HTTP/1.1\r\nHost: ${address}\r\n\r\n`);
  /** Bytes that are still to come; `undefined` before the head of a response, NaN for one without a length. */
  let left: number | undefined;
  const end = (): void => {
    left = undefined;
    answered();
    socket.write(request);
  };
  socket.on('data', (chunk: Buffer) => {
    if (left === undefined) {
      const bodyAt = chunk.indexOf(headEnd) + headEnd.length;
      const head = chunk.toString('latin1', 0, bodyAt);
      if (!head.startsWith('HTTP/1.1 200')) throw new Error(`${question}: ${head}`);
      const [, length] = /\r\ncontent-length: (\d+)/i.exec(head) ?? [];
      left = Number(length) - (chunk.length - bodyAt);
    } else left -= chunk.length;
    if (left === 0 || (Number.isNaN(left) && chunk.subarray(-lastChunk.length).equals(lastChunk))) {
      end();
    }
  });
  socket.write(request);
  return () => socket.destroy();
}
