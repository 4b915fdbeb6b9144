/** The stream of updates to one open web page. Buffers only a limited amount of data if the client is slow. */

import type { ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import { constants, createGzip } from 'node:zlib';

import { uiLimits } from './ui-limits.ts';

export class LivePage {
  readonly #response: ServerResponse;
  readonly #sink: Writable;
  readonly #flush: () => void;
  readonly #all: () => string;
  /** The number of bytes written since the output buffer became full. The `drain` event resets this count. */
  #unreadBytes = 0;
  /** Whether this page has missed changes. If so, it needs the full state again. */
  #isBehind = false;

  /** The callback `all` returns the full state. The client gets that state at the start and after missed changes. */
  constructor(response: ServerResponse, isCompressed: boolean, all: () => string) {
    this.#response = response;
    this.#all = all;
    response.writeHead(200, {
      'Content-Type': 'application/x-ndjson',
      'Cache-Control': 'no-store',
      // Without this, nginx holds the updates back until its buffer is full.
      'X-Accel-Buffering': 'no',
      ...(isCompressed && { 'Content-Encoding': 'gzip' }),
    });
    if (isCompressed) {
      const gzip = createGzip({ level: 1 });
      gzip.pipe(response);
      response.once('close', () => gzip.destroy());
      this.#sink = gzip;
      this.#flush = () => gzip.flush(constants.Z_SYNC_FLUSH);
    } else {
      this.#sink = response;
      this.#flush = () => undefined;
    }
    this.#sink.on('drain', () => this.#drained());
    this.#write(all());
  }

  send(text: string): void {
    if (this.#isBehind) return;
    if (this.#sink.writableNeedDrain) {
      this.#unreadBytes += text.length;
      if (this.#unreadBytes > uiLimits.unreadBytesMax) {
        this.#isBehind = true;
        return;
      }
    }
    this.#write(text);
  }

  end(): void {
    this.#sink.end();
    // Destroy the response if the client is not reading, because unsent data would keep the connection open.
    if (this.#isBehind) this.#response.destroy();
  }

  #drained(): void {
    this.#unreadBytes = 0;
    if (!this.#isBehind) return;
    this.#isBehind = false;
    this.#write(this.#all());
  }

  #write(text: string): void {
    this.#sink.write(text);
    this.#flush();
  }
}
