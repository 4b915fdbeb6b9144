/** The parameters that all end points of Consul's HTTP share. */

import { describe, expect, it } from 'vitest';

import { consistencyOf, flagOf, waitOf } from '../../../../src/ports/consul-http/consul-request.ts';

const query = (text: string): URLSearchParams => new URLSearchParams(text);

describe('a blocking query', () => {
  it.each([
    ['index=7', 300_000],
    ['index=7&wait=', 300_000],
    ['index=7&wait=0s', 300_000],
    ['index=7&wait=1m30s', 90_000],
    ['index=7&wait=10m', 600_000],
    ['index=7&wait=1000h', 600_000],
  ])('?%s is held back for %i ms at most', (text, waitMs) => {
    expect(waitOf(query(text))).toEqual({ after: 7, waitMs });
  });

  it.each(['', 'wait=10s', 'index=0&wait=10s'])('?%s is answered at once', (text) => {
    expect(waitOf(query(text))).toBeUndefined();
  });

  it.each([
    ['index=-1', 'Invalid index'],
    ['index=7&wait=10', 'Invalid wait time'],
    ['index=7&wait=-10s', 'Invalid wait time'],
  ])('?%s is refused', (text, message) => {
    expect(() => waitOf(query(text))).toThrow(expect.objectContaining({ status: 400, message }));
  });
});

it.each([
  ['', false],
  ['prune', true],
  ['prune=True', true],
  ['prune=yes', true],
  ['prune=false', false],
  ['prune=0', false],
])('the boolean in ?%s is %s', (text, value) => {
  expect(flagOf(query(text), 'prune')).toBe(value);
});

it('a request may ask for stale or for consistent data, but not for both', () => {
  const asked = ['', 'stale', 'consistent'].map((text) => consistencyOf(query(text)));
  expect(asked).toEqual(['leader', 'stale', 'consistent']);
  expect(() => consistencyOf(query('stale&consistent'))).toThrow(/conflicting semantics/);
});
