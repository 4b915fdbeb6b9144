/** The files of the web page, prepared for sending. This is a separate module so that it can be loaded on demand. */

import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';

import { pageFiles } from './page-files.ts';

export interface ReadyFile {
  readonly type: string;
  readonly etag: string;
  readonly plain: Buffer;
  readonly gzip: Buffer;
}

/** The files of the web page, keyed by file name. */
export const readyFiles: ReadonlyMap<string, ReadyFile> = new Map(
  Object.entries(pageFiles).map(([name, { type, text }]) => {
    const plain = Buffer.from(text);
    const etag = `"${createHash('sha256').update(plain).digest('base64url').slice(0, 22)}"`;
    return [name, { type, etag, plain, gzip: gzipSync(plain) }];
  }),
);
