/** Which checks wait in the same queue as the requests of their instance. */

import { expect, it } from 'vitest';

import type { CheckProbe } from '../../../src/checks/check-spec.ts';
import { needsMainThread } from '../../../src/checks/idle-timeout.ts';

it.each([
  ['http://127.0.0.1:8080/health', 8080, true],
  ['http://127.0.0.1:80/health', 80, true],
  ['https://127.0.0.1/health', 443, true],
  ['http://127.0.0.1/health', 443, false],
  ['http://127.0.0.1:9090/health', 8080, false],
])('a check of %s needs the main thread of an instance at port %i: %s', (url, port, isOwn) => {
  expect(needsMainThread({ kind: 'http', url, headers: {} } as CheckProbe, port)).toBe(isOwn);
});
