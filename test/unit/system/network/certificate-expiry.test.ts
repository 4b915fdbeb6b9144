import { expect, it } from 'vitest';

import { expiryTexts } from '../../../../src/system/network/certificate-expiry.ts';
import { certificates } from '../../../support/tls/certificates.ts';

const { ca, server, expired, authorities } = certificates;
const { retired, intermediate, renewed } = authorities;
const [monthEnd, yearEnd] = ['2024-02-01T00:00:00Z', '2025-01-01T00:00:00Z'];
const dayMs = 24 * 3_600_000;
const later = Date.parse('2026-01-01');

it.each([
  [-14 * dayMs - 1, []],
  [-14 * dayMs, [`the certificate expires at ${yearEnd}`]],
  [0, [`the certificate expires at ${yearEnd}`]],
  [1, [`the certificate expired at ${yearEnd}`]],
])('a certificate for a year gets a warning in its last 14 days (%i ms)', (afterMs, texts) => {
  expect(expiryTexts({ cert: retired }, Date.parse(yearEnd) + afterMs)).toEqual(texts);
});

it.each([
  [(-31 * dayMs) / 3 - 1, []],
  [(-31 * dayMs) / 3, [`the certificate expires at ${monthEnd}`]],
])('a certificate for a month gets a warning in its last third (%i ms)', (afterMs, texts) => {
  expect(expiryTexts(expired, Date.parse(monthEnd) + afterMs)).toEqual(texts);
});

it('each intermediate certificate of the server counts', () => {
  expect(expiryTexts({ cert: server.cert + ca + intermediate }, later)).toEqual([
    `an intermediate certificate expired at ${yearEnd}`,
  ]);
});

it.each([
  ['an expired root', retired, ['the certificate']],
  ['an expired root beside its successor', retired + ca, []],
  ['an expired root beside a valid intermediate', retired + renewed, ['the certificate']],
  [
    'an expired intermediate below a valid root',
    intermediate + ca,
    ['an intermediate certificate'],
  ],
  ['an expired intermediate beside its renewal', intermediate + renewed + ca, []],
])("the clients' authorities are judged by their place in the chain: %s", (_, bundle, named) => {
  expect(expiryTexts({ ...server, ca: bundle }, later)).toEqual(
    named.map((what) => `${what} of the clients' authority expired at ${yearEnd}`),
  );
});
