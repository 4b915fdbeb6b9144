/** Virtual time waits for what a server does in Node's thread pool. */

import { scrypt, scryptSync, subtle } from 'node:crypto';
import { stat } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { devNull } from 'node:os';
import { promisify } from 'node:util';
import { createGunzip, gunzip, gzip, gzipSync } from 'node:zlib';
import { destination, pino } from 'pino';
import { afterEach, expect, it, vi } from 'vitest';

import { startCluster } from '../../src/testing/index.ts';

const data = Buffer.alloc(1_000_000);

afterEach(() => vi.restoreAllMocks());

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
  const warn = vi.spyOn(process, 'emitWarning');
  const cluster = await startCluster({ nodes: 1, waitForIo: true }, () => undefined);
  const began = cluster.now;
  await cluster.call('n1', work);
  expect(cluster.now).toBe(began);
  expect(warn).not.toHaveBeenCalled();
});

it('without waitForIo, the simulator does not warn of the lines that pino writes', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const cluster = await startCluster({ nodes: 1 }, () => undefined);
  await cluster.call('n1', () => pino(destination({ dest: devNull, sync: false })).info('hello'));
  expect(warn).not.toHaveBeenCalled();
});

it('without waitForIo, the simulator warns that time does not wait', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const cluster = await startCluster({ nodes: 1 }, () => undefined);
  await cluster.call('n1', () => void readFile(import.meta.filename));
  expect(warn.mock.calls).toEqual([[expect.stringContaining('waitForIo'), expect.anything()]]);
});
