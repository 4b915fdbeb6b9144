/** A node reports a shortage of resources in its log and to the doctor, and warns if strangers can reach it. */

import { expect, it, vi } from 'vitest';

import { accessFindings } from '../../../../src/diagnostics/doctor/own-findings.ts';
import { shortageFindings } from '../../../../src/diagnostics/doctor/resource-findings.ts';
import { silentLogger } from '../../../../src/node/logger.ts';
import { warnOfOpenPort } from '../../../../src/node/open-port.ts';
import { resolveOptions } from '../../../../src/node/options/options.ts';
import { shortageOverMs, Shortages } from '../../../../src/node/observing/shortages.ts';

it('logs a shortage once for as long as it lasts, and shows it to the doctor afterwards', () => {
  const warn = vi.fn<() => void>();
  let now = 0;
  const shortages = new Shortages({ ...silentLogger, warn }, () => now);
  expect(shortageFindings(shortages)).toMatchObject([{ verdict: 'ok' }]);
  for (; now < 3 * shortageOverMs; now += 60_000) shortages.refused('DNS', 'descriptors');
  expect(warn).toHaveBeenCalledExactlyOnceWith({}, expect.stringMatching(/DNS port.*ulimit/));
  expect(shortageFindings(shortages)).toMatchObject([
    { verdict: 'warn', text: expect.stringContaining('last seen 60 s ago') },
  ]);
  now += shortageOverMs;
  shortages.refused('DNS', 'descriptors');
  expect(warn).toHaveBeenCalledTimes(2);
});

it.each([
  ['0.0.0.0', false, 1],
  ['10.0.0.1', false, 1],
  ['::', false, 1],
  ['0.0.0.0', true, 0],
  ['127.0.0.1', false, 0],
  ['::1', false, 0],
])('a node on %s (with a key: %s) gives %i warning about strangers', (ip, encrypted, count) => {
  const warn = vi.fn<() => void>();
  const key = encrypted && { encryptKey: Buffer.alloc(16).toString('base64') };
  const bound = { ip, port: 7946 };
  const options = resolveOptions({ bind: '127.0.0.1', logger: { ...silentLogger, warn }, ...key });
  warnOfOpenPort(options, bound);
  expect(warn).toHaveBeenCalledTimes(count);
  expect(accessFindings({ encrypted }, bound)).toHaveLength(count);
});
