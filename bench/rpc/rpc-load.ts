/** Asks one agent the same again and again, so many requests at once, and counts the answers a second. */

import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';

export interface RpcLoad {
  /** Of the RPC port, `ip:port`. */
  readonly address: string;
  /** A command that is answered once, such as `members`. */
  readonly command: string;
  /** What follows the header, in MessagePack; nothing for commands that have no body. */
  readonly body?: Uint8Array;
  /** Requests under way at once: 1 is one after the other. */
  readonly depth: number;
  /** How long is measured, after `warmUpMs` that do not count. */
  readonly durationMs: number;
  readonly warmUpMs?: number;
}

export interface RpcLoadReport {
  readonly requestsPerSecond: number;
  readonly bytesPerSecond: number;
  readonly answers: number;
}

/** A string in MessagePack, of fewer than 32 bytes. */
export function shortText(text: string): Buffer {
  return Buffer.concat([Buffer.of(0xa0 | text.length), Buffer.from(text)]);
}

/** A map in MessagePack, of fewer than 16 entries whose values are encoded already. */
export function shortMap(entries: Readonly<Record<string, Uint8Array>>): Buffer {
  const fields = Object.entries(entries).flatMap(([key, value]) => [shortText(key), value]);
  return Buffer.concat([Buffer.of(0x80 | (fields.length / 2)), ...fields]);
}

/** A number that no body holds by accident: by it an answer is known, whatever its length. */
const seq = Buffer.of(0xce, 0x7a, 0x3b, 0x5c, 0x1d);
/** The header of an answer that is none of an error. */
export const success = shortMap({ Error: shortText(''), Seq: seq });

/** The header of a request. */
export function headerOf(command: string): Buffer {
  return shortMap({ Command: shortText(command), Seq: seq });
}

/**
 * Runs it on a connection of its own. Run it in a process without other work: it measures itself too.
 * Rejects if the agent hangs up, and after ten seconds without an answer.
 */
export async function measureRpc(load: RpcLoad): Promise<RpcLoadReport> {
  const { address, command, body = Buffer.alloc(0), depth, durationMs, warmUpMs = 500 } = load;
  const socket = await open(address);
  const request = Buffer.concat([headerOf(command), body]);
  const counter = new AnswerCounter(success);
  try {
    return await new Promise((resolve, reject) => {
      const fail = (why: string): void => reject(new Error(`${command} at ${address}: ${why}`));
      let start = { at: Infinity, answers: 0, bytes: 0 };
      const now = performance.now();
      const endAt = now + warmUpMs + durationMs;
      socket.setTimeout(10_000, () => fail('no answer for 10 s'));
      socket.on('close', () => fail('hung up'));
      socket.on('data', (chunk: Buffer) => {
        const came = counter.take(chunk);
        const at = performance.now();
        if (start.at === Infinity && at >= now + warmUpMs) {
          start = { at, answers: counter.answers, bytes: counter.bytes };
        }
        if (at < endAt) {
          if (came > 0) socket.write(repeated(request, came));
          return;
        }
        const seconds = (at - start.at) / 1_000;
        const answers = counter.answers - start.answers;
        const bytesPerSecond = (counter.bytes - start.bytes) / seconds;
        resolve({ requestsPerSecond: answers / seconds, bytesPerSecond, answers });
      });
      socket.write(repeated(request, depth));
    });
  } finally {
    socket.destroy();
  }
}

async function open(address: string): Promise<Socket> {
  const colon = address.lastIndexOf(':');
  const socket = connect(Number(address.slice(colon + 1)), address.slice(0, colon));
  socket.setNoDelay(true);
  await once(socket, 'connect');
  const header = shortMap({ Command: shortText('handshake'), Seq: Buffer.of(0) });
  socket.write(Buffer.concat([header, shortMap({ Version: Buffer.of(1) })]));
  await once(socket, 'data');
  return socket;
}

function repeated(request: Buffer, times: number): Buffer {
  return times === 1 ? request : Buffer.concat(Array.from({ length: times }, () => request));
}

/** Counts headers in a stream of bytes, also those that are cut in two. */
class AnswerCounter {
  readonly #header: Buffer;
  #rest: Buffer = Buffer.alloc(0);
  answers = 0;
  bytes = 0;

  constructor(header: Buffer) {
    this.#header = header;
  }

  /** How many headers end in this chunk. */
  take(chunk: Buffer): number {
    const header = this.#header;
    const kept = header.length - 1;
    // The seam alone is put together: chunks are large.
    const seam = Buffer.concat([this.#rest, chunk.subarray(0, kept)]);
    const came = occurrences(seam, header) + occurrences(chunk, header);
    this.#rest = chunk.length >= kept ? chunk.subarray(chunk.length - kept) : seam.subarray(-kept);
    this.answers += came;
    this.bytes += chunk.length;
    return came;
  }
}

function occurrences(bytes: Buffer, part: Buffer): number {
  let count = 0;
  for (let at = bytes.indexOf(part); at >= 0; at = bytes.indexOf(part, at + part.length)) {
    count += 1;
  }
  return count;
}
