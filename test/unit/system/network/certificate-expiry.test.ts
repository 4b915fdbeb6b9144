import { expect, it } from 'vitest';

import { expiryTexts } from '../../../../src/system/network/certificate-expiry.ts';
import { certificates } from '../../../support/tls/certificates.ts';

const { ca, server, expired } = certificates;
const end = '2024-02-01T00:00:00Z';
const dayMs = 24 * 3_600_000;
const later = Date.parse('2025-01-01');

it.each([
  [-14 * dayMs - 1, []],
  [-14 * dayMs, [`the certificate expires at ${end}`]],
  [0, [`the certificate expires at ${end}`]],
  [1, [`the certificate expired at ${end}`]],
])('a certificate gets a warning from 14 days before its end (%i ms)', (afterMs, texts) => {
  expect(expiryTexts(expired, Date.parse(end) + afterMs)).toEqual(texts);
});

it('each intermediate certificate counts', () => {
  expect(expiryTexts({ cert: server.cert + ca + expired.cert }, later)).toEqual([
    `an intermediate certificate expired at ${end}`,
  ]);
});

it("the clients' authority counts unless it has a successor", () => {
  expect(expiryTexts({ ...server, ca: expired.cert }, later)).toEqual([
    `the certificate of the clients' authority expired at ${end}`,
  ]);
  expect(expiryTexts({ ...server, ca: expired.cert + ca }, later)).toEqual([]);
});
