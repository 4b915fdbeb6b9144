/** Reads one direction of an HTTP/1 connection, write by write. It only describes, so it refuses nothing. */

import { Buffer } from 'node:buffer';

import { ownCheckHeader } from '../../../model/checks/check-kinds.ts';
import { hideSecrets } from '../secrets.ts';
import { formatText, spaced } from '../format-text.ts';

/** Node.js accepts no longer head of an HTTP message by default. */
const headBytes = 16 * 1024;

const requestLine = /^([A-Z-]+ \S+) HTTP\/1\.[01]\r\n/;
const statusLine = /^HTTP\/1\.[01] (\d{3})/;
/** The headers that libraries add. Any other may carry the program's own data, such as a version. */
const commonHeader =
  /^(?:accept(?:-.*)?|cache-control|connection|content-(?:length|type)|date|host|keep-alive|sec-.*|transfer-encoding|user-agent|vary|x-powered-by):/i;

export interface HttpHead {
  /** The method and the path, or the status. */
  readonly start: string;
  /** The program's own headers. */
  readonly headers: string;
  /** Whether this is a request of the health check that `serve` runs. */
  readonly isOwnCheck: boolean;
}

/** What one write has of one HTTP message. */
export interface HttpPart {
  readonly head: HttpHead | undefined;
  readonly body: Buffer;
}

export function isRequest(data: Buffer): boolean {
  return requestLine.test(data.toString('latin1', 0, headBytes));
}

export class HttpReader {
  #state: 'head' | 'body' | 'chunk-size' | 'chunk' = 'head';
  /** The bytes that remain of the body, or of the chunk and its line break. */
  #left = 0;
  #unread: Buffer = Buffer.alloc(0);

  /** Whether a message has begun, and has not ended. */
  get isInMessage(): boolean {
    return this.#state !== 'head';
  }

  /** Whether the message still lacks a part that its head has promised. One without a length may end at any time. */
  get isIncomplete(): boolean {
    return this.isInMessage && this.#left !== Infinity;
  }

  /** With `hasNoBody`, a message ends with its head, as the response to `HEAD` does. */
  read(data: Buffer, hasNoBody = false): readonly HttpPart[] {
    this.#unread = this.#unread.length === 0 ? data : Buffer.concat([this.#unread, data]);
    const parts: HttpPart[] = [];
    while (this.#unread.length > 0) {
      const isNew = !this.isInMessage;
      const head = isNew ? this.#readHead(hasNoBody) : undefined;
      if (isNew && head === undefined) break;
      parts.push({ head, body: this.#readBody() });
      if (this.isInMessage) break;
    }
    // What is still no head or chunk size at this length will not become one.
    this.#unread = Buffer.from(this.#unread.subarray(-headBytes));
    return parts;
  }

  /** Returns the bytes after the last head, when the connection changes to another protocol. */
  takeRest(): Buffer {
    return this.#take(Infinity);
  }

  #readHead(hasNoBody: boolean): HttpHead | undefined {
    const end = this.#unread.indexOf('\r\n\r\n');
    if (end < 0) return undefined;
    const text = hideSecrets(this.#take(end + 4).toString()).slice(0, headBytes);
    const [first = '', ...headers] = text.trim().split('\r\n');
    const [, status] = statusLine.exec(first) ?? [];
    const [, start = status ?? first] = requestLine.exec(`${first}\r\n`) ?? [];
    if (!hasNoBody && !/^(?:1..|204|304)$/.test(start))
      this.#expectBody(text, status !== undefined);
    const own = headers.filter((header) => !commonHeader.test(header));
    return {
      start: formatText(start),
      headers: formatText(spaced(...own.map((header) => `[${header}]`))),
      isOwnCheck: own.some((header) => header.startsWith(ownCheckHeader)),
    };
  }

  #expectBody(head: string, isResponse: boolean): void {
    if (/^transfer-encoding:.*chunked/im.test(head)) {
      this.#state = 'chunk-size';
      return;
    }
    // A response without a length lasts as long as its connection.
    const [, length = isResponse ? Infinity : 0] = /^content-length: *(\d+)/im.exec(head) ?? [];
    this.#left = Number(length);
    if (this.#left > 0) this.#state = 'body';
  }

  #readBody(): Buffer {
    const pieces: Buffer[] = [];
    while (this.isInMessage && this.#unread.length > 0) {
      if (this.#state !== 'chunk-size') pieces.push(this.#readData());
      else if (!this.#readChunkSize()) break;
    }
    return Buffer.concat(pieces);
  }

  #readData(): Buffer {
    const isChunk = this.#state === 'chunk';
    const dataBytes = Math.max(0, isChunk ? this.#left - 2 : this.#left);
    const taken = this.#take(this.#left);
    this.#left -= taken.length;
    if (this.#left === 0) this.#state = isChunk ? 'chunk-size' : 'head';
    return taken.subarray(0, dataBytes);
  }

  /** Returns `false` if more bytes are needed. */
  #readChunkSize(): boolean {
    const lineEnd = this.#unread.indexOf('\r\n');
    if (lineEnd < 0) return false;
    const size = Number.parseInt(this.#unread.toString('latin1', 0, lineEnd), 16);
    if (size > 0) {
      this.#take(lineEnd + 2);
      this.#left = size + 2;
      this.#state = 'chunk';
      return true;
    }
    const trailersEnd = this.#unread.indexOf('\r\n\r\n');
    if (trailersEnd < 0) return false;
    this.#take(trailersEnd + 4);
    this.#state = 'head';
    return true;
  }

  #take(count: number): Buffer {
    const taken = this.#unread.subarray(0, count);
    this.#unread = this.#unread.subarray(taken.length);
    return taken;
  }
}
