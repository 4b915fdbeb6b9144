import { expect, it } from 'vitest';

import { RetryAfter, retryAfterMsMax } from '../../../../src/system/requests/retry-after.ts';

const date = 'Sun, 06 Nov 1994 08:49:37 GMT';

it.each([
  [429, '3', 3_000],
  [503, 'Sun, 06 Nov 1994 08:49:47 GMT', 10_000],
  [429, '99999999999', retryAfterMsMax],
])('a client that gets %i with Retry-After: %s waits %i ms', (statusCode, asked, waitMs) => {
  let now = 0;
  const wait = new RetryAfter(() => now);
  wait.note({ statusCode, headers: { 'retry-after': asked, date } });
  now = waitMs - 1;
  expect(() => wait.assertOver('db')).toThrow(
    `db answered ${statusCode}, and asked to wait ${waitMs / 1_000} s`,
  );
  now = waitMs;
  expect(() => wait.assertOver('db')).not.toThrow();
});

it.each([
  [200, '3'],
  [429, undefined],
  [429, 'soon'],
  [503, date],
])('a client that gets %i with Retry-After: %s does not wait', (statusCode, asked) => {
  const wait = new RetryAfter(() => 0);
  wait.note({ statusCode, headers: { 'retry-after': asked } });
  expect(() => wait.assertOver('db')).not.toThrow();
});
