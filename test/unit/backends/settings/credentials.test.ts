/** Credentials that functions renew. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { CredentialSource } from '../../../../src/backends/settings/credentials.ts';
import { Deferred } from '../../../../src/utils/deferred.ts';
import { certificates } from '../../../support/tls/certificates.ts';
import { keptWarnings } from '../../../support/results/kept-log.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function open(sources: object) {
  const { warnings, logger: log } = keptWarnings();
  return {
    warnings,
    source: await CredentialSource.open(sources, { log, connectTimeoutMs: 10_000 }),
  };
}

it('credentials are read again after a second or a refusal, without the characters that an editor adds', async () => {
  let count = 0;
  const { source } = await open({ user: 'u', password: () => `\uFEFF ${(count += 1)}\r\n` });
  expect((await source.current()).login?.password).toBe(' 1');
  vi.advanceTimersByTime(1_000);
  expect((await source.current()).login?.password).toBe(' 2');
  expect(await source.hasReplaced(source.latest)).toBe(true);
});

it.each([
  ['a certificate without its new key', { ...certificates.client, cert: certificates.server.cert }],
  ['nothing', undefined],
])(
  'a backend keeps the last certificate, and warns once, while the function returns %s',
  async (_what, bad) => {
    let tls: unknown = certificates.client;
    const { source, warnings } = await open({ tls: () => tls });
    const { latest } = source;
    tls = bad;
    expect([await source.hasReplaced(latest), await source.hasReplaced(latest)]).toEqual([
      false,
      false,
    ]);
    expect(warnings).toHaveLength(1);
    tls = certificates.server;
    expect(await source.hasReplaced(latest)).toBe(true);
  },
);

it('a backend keeps working while the credentials function hangs, and calls it again later', async () => {
  let token: unknown = 'old';
  const { source } = await open({ token: () => token });
  token = new Deferred().promise;
  vi.advanceTimersByTime(1_000);
  const [during] = await Promise.all([source.current(), vi.advanceTimersByTimeAsync(250)]);
  token = 'new';
  await vi.advanceTimersByTimeAsync(11_000);
  expect([during.token, (await source.current()).token]).toEqual(['old', 'new']);
});

it.each([
  [() => Promise.reject(new Error('the vault is sealed')), /token.*the vault is sealed/],
  [() => Buffer.from('secret'), /token.*utf8/],
])(
  'a backend does not start if the credentials function returns no token',
  async (token, message) => {
    await expect(open({ token })).rejects.toThrow(message);
  },
);

it('a backend warns less and less often while the credentials function fails with changing texts', async () => {
  let calls = 0;
  const token = () =>
    (calls += 1) === 1 ? 'first' : Promise.reject(new Error(`request ${calls}`));
  const { source, warnings } = await open({ token });
  for (let at = 0; at < 100; at += 1) await source.hasReplaced(source.latest);
  expect([calls, warnings.length]).toEqual([101, 7]);
});
