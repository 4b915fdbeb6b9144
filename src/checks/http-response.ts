/**
 * Parses the response to an HTTP check as leniently as `curl` does. The parser of Node.js is strict, to prevent
 * response smuggling on reused connections. A check has no such risk, because it never reuses a connection.
 */

import { Buffer } from 'node:buffer';

import type { CheckStatus } from '../model/services/service.ts';

/** Maximum number of bytes of a response body to read and search. The check does not wait for more. */
export const checkBodyBytesMax = 64 * 1024;

/** Maximum total size of a response's status lines and headers. curl has the same limit. */
export const checkHeadBytesMax = 300 * 1024;

export interface HttpResponse {
  readonly status: number;
  /** The reason phrase after the status code, such as `OK`. Many servers omit it. */
  readonly reason: string;
  /** The raw `Location` header. */
  readonly location?: string | undefined;
  /** The start of the body. It may be longer than {@link checkBodyBytesMax}, because the last chunk is kept whole. */
  readonly body: Buffer;
}

/** Converts an HTTP status code to a check status. If the list of `passing` codes is empty, 2xx codes pass. */
export function statusOf(code: number, passing: readonly number[]): CheckStatus {
  if (passing.length > 0) return passing.includes(code) ? 'passing' : 'critical';
  if (code >= 200 && code < 300) return 'passing';
  return code === 429 ? 'warning' : 'critical';
}

/** What the parser expects next in the response. `data` is read as bytes, and the other parts are read as lines. */
type Part = 'status' | 'headers' | 'chunk-size' | 'data' | 'chunk-end' | 'nothing';

export class ResponseReader {
  readonly #hasBody: boolean;
  #part: Part = 'status';
  #status = 0;
  #reason = '';
  #location: string | undefined;
  /** The value of the `content-length` header. It is ignored if the response is chunked. */
  #length: number | undefined;
  #isChunked = false;
  /** The number of bytes still expected: in the current chunk if the response is chunked, otherwise in the body. */
  #left = Number.POSITIVE_INFINITY;
  readonly #body: Buffer[] = [];
  #bodyBytes = 0;
  /** The start of a line whose end has not been received yet. */
  #line: Buffer[] = [];
  #lineBytes = 0;

  constructor(method: string) {
    this.#hasBody = method !== 'HEAD';
  }

  /** Whether the check has received as much of the response as it needs. */
  get isComplete(): boolean {
    return this.#part === 'nothing' || this.#bodyBytes >= checkBodyBytesMax;
  }

  /** Whether the status line and all headers of the final response have arrived. */
  get hasHead(): boolean {
    return this.#part !== 'status' && this.#part !== 'headers';
  }

  /** Parses the next piece of the response. Throws if the data is not HTTP. */
  push(piece: Buffer): void {
    let at = 0;
    while (at < piece.length && !this.isComplete) {
      at = this.#part === 'data' ? this.#readData(piece, at) : this.#readLine(piece, at);
    }
  }

  /** Returns the response, with the part of the body that has arrived. Throws if the headers are incomplete. */
  answer(): HttpResponse {
    if (!this.hasHead) {
      const hasStatus = this.#part !== 'status';
      const what = hasStatus ? `status ${this.#status}, but the rest is missing` : 'no answer';
      throw new Error(`the connection was closed: ${what}`);
    }
    const body = Buffer.concat(this.#body);
    return { status: this.#status, reason: this.#reason, location: this.#location, body };
  }

  #readData(piece: Buffer, at: number): number {
    const data = piece.subarray(at, at + this.#left);
    this.#body.push(data);
    this.#bodyBytes += data.length;
    this.#left -= data.length;
    if (this.#left === 0) this.#part = this.#isChunked ? 'chunk-end' : 'nothing';
    return at + data.length;
  }

  #readLine(piece: Buffer, at: number): number {
    const end = piece.indexOf('\n', at);
    const part = piece.subarray(at, end === -1 ? undefined : end);
    this.#line.push(part);
    this.#lineBytes += part.length;
    if (this.#lineBytes > checkHeadBytesMax) {
      throw new Error(`not a valid HTTP response: headers of more than ${checkHeadBytesMax} bytes`);
    }
    if (end === -1) return piece.length;
    const line = Buffer.concat(this.#line).toString('latin1');
    this.#line = [];
    // Some servers end lines without a carriage return.
    this.#take(line.endsWith('\r') ? line.slice(0, -1) : line);
    return end + 1;
  }

  #take(line: string): void {
    if (this.#part === 'status') this.#takeStatus(line);
    else if (this.#part === 'headers' && line !== '') this.#takeHeader(line);
    else if (this.#part === 'headers') this.#beginBody();
    else if (this.#part === 'chunk-size') this.#beginChunk(line);
    else this.#part = 'chunk-size';
  }

  #takeStatus(line: string): void {
    if (line === '') return;
    const [, status, reason = ''] = /^HTTP\/\d(?:\.\d)?\s+(\d{3})(?:\s+(.*))?$/i.exec(line) ?? [];
    if (status === undefined) throw new Error(`not a valid HTTP response: ${line.slice(0, 80)}`);
    this.#status = Number(status);
    this.#reason = reason.trim();
    this.#part = 'headers';
  }

  #takeHeader(line: string): void {
    const colon = line.indexOf(':');
    const name = line.slice(0, colon).trim().toLowerCase();
    const value = line.slice(colon + 1).trim();
    if (name === 'transfer-encoding') this.#isChunked = /\bchunked\b/i.test(value);
    if (name === 'location') this.#location = value;
    if (name === 'content-length' && /^\d+$/.test(value)) this.#length = Number(value);
  }

  #beginBody(): void {
    // Skip interim responses such as 100 or 103. Status 101 is final, because what follows it is not HTTP.
    if (this.#status < 200 && this.#status !== 101) {
      this.#part = 'status';
      return;
    }
    const hasNone = [101, 204, 304].includes(this.#status) || !this.#hasBody;
    this.#lineBytes = 0;
    if (hasNone || (!this.#isChunked && this.#length === 0)) this.#part = 'nothing';
    else if (this.#isChunked) this.#part = 'chunk-size';
    else {
      this.#left = this.#length ?? Number.POSITIVE_INFINITY;
      this.#part = 'data';
    }
  }

  #beginChunk(line: string): void {
    const [size] = /^[\da-f]{1,12}(?=\s*(?:;|$))/i.exec(line) ?? [];
    if (size === undefined) throw new Error(`a chunk without its size: ${line.slice(0, 80)}`);
    this.#lineBytes = 0;
    this.#left = Number.parseInt(size, 16);
    this.#part = this.#left === 0 ? 'nothing' : 'data';
  }
}
