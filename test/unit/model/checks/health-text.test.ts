import { expect, it } from 'vitest';

import { withoutHealthText } from '../../../../src/model/checks/health-text.ts';

const line = 'GET http://127.0.0.1:8080/health: 503 Service Unavailable';
const answer = `${line}: {"status":"Access denied: user shop"}`;
const withheld = '(not shown without a token)';

it.each([
  ['health', 'function', 'Access denied', withheld],
  ['database', 'function', 'Access denied', withheld],
  ['health', 'http', answer, `${line}: ${withheld}`],
  ['renamed', 'http', answer, `${line}: ${withheld}`],
  ['health', 'http', `${line}: {"data":"Access denied"}`, `${line}: ${withheld}`],
  ['shop/check/health', 'ttl', 'Access denied', withheld],
])('the output of the check %s of the kind %s loses its text: %s', (name, kind, output, shown) => {
  expect(withoutHealthText({ name, kind, output })).toBe(shown);
});

it.each([
  ['health', 'function', ''],
  ['health', 'http', 'GET http://127.0.0.1:8080/health: connect ECONNREFUSED 127.0.0.1:8080'],
  ['page', 'http', `${line}: try later`],
  ['health', 'script', 'the disk is full'],
  ['batch', 'ttl', 'the run has failed'],
])('the output of the check %s of the kind %s stays: %s', (name, kind, output) => {
  expect(withoutHealthText({ name, kind, output })).toBe(output);
});
