/** Virtual time waits for what a server does in Node's thread pool. */

import { scrypt, scryptSync, subtle } from 'node:crypto';
import { stat } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { connect, createServer } from 'node:http2';
import type { ServerHttp2Stream } from 'node:http2';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { createGunzip, gunzip, gzip, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

const data = Buffer.alloc(1_000_000);

it.each<[string, () => unknown]>([
  ['a file with a promise', () => readFile(import.meta.filename)],
  ['a file with a callback', () => promisify(stat)(import.meta.filename)],
  ['a password hash', () => promisify(scrypt)('secret', 'salt', 32)],
  ['a synchronous password hash', () => scryptSync('secret', 'salt', 32)],
  ['WebCrypto', () => subtle.digest('SHA-256', data)],
  ['one task after another', async () => promisify(gunzip)(await promisify(gzip)(data))],
  ['a task that fails', () => promisify(gunzip)(data).catch(() => undefined)],
  ['a stream that nobody reads', () => createGunzip().end(gzipSync(data))],
])('%s takes no virtual time in a simulated server', async (_, work) => {
  const cluster = await startCluster({ nodes: 1 }, () => undefined);
  const began = cluster.now;
  await cluster.call('n1', work);
  expect(cluster.now).toBe(began);
});

it('a crash closes the files of a server, and no file that has taken over a descriptor', async () => {
  const cluster = await startCluster({ nodes: 2, waitForIo: true }, () => undefined);
  await cluster.call('n1', async () => (await open(import.meta.filename)).close());
  const other = await cluster.call('n2', () => open(import.meta.filename));
  const own = await cluster.call('n1', () => open(import.meta.filename));
  cluster.crash('n1');
  await expect(own.stat()).rejects.toMatchObject({ code: 'EBADF' });
  expect((await other.stat()).isFile()).toBe(true);
  cluster.close();
  await expect(other.stat()).rejects.toMatchObject({ code: 'EBADF' });
});

it('without waitForIo, a crash leaves a file open', async () => {
  const cluster = await startCluster({ nodes: 1, waitForIo: false }, () => undefined);
  const { opened } = await cluster.call('n1', () => ({ opened: open(import.meta.filename) }));
  const file = await opened;
  cluster.crash('n1');
  expect((await file.stat()).isFile()).toBe(true);
  await file.close();
});

it('a file is closed if its server crashes while it opens', async () => {
  const cluster = await startCluster({ nodes: 1, waitForIo: true }, () => undefined);
  const called = cluster.call('n1', () => ({ opened: open(import.meta.filename) }));
  cluster.crash('n1');
  const { opened } = await called;
  await expect((await opened).stat()).rejects.toMatchObject({ code: 'EBADF' });
});

it('waitForIo must be a boolean', async () => {
  const options = { nodes: 1, waitForIo: 'false' as never };
  await expect(startCluster(options, () => undefined)).rejects.toThrow(/waitForIo/);
});

it('a server can answer with respondWithFile', async () => {
  using cluster = await startCluster({ nodes: 2, waitForIo: true }, () => {
    createServer()
      .on('stream', (stream: ServerHttp2Stream) => stream.respondWithFile(import.meta.filename))
      .listen(80);
  });
  const body = await cluster.call('n1', () => text(connect('http://n2').request()));
  expect(body).toBe(await readFile(import.meta.filename, 'utf8'));
});
