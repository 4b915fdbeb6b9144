import { expect, it } from 'vitest';

import { Ledger } from '../../../../src/backends/mirror/ledger.ts';
import type { Difference } from '../../../../src/registry/comparison.ts';

const place = { service: 'log', address: '10.0.0.1', fields: {} };
const missing: Difference = { ...place, port: 1, kind: 'missing' };
const extra: Difference = { ...place, port: 2, kind: 'extra' };

it('a comparison reports a difference once it has lasted, and since when', () => {
  const ledger = new Ledger(2_000);
  expect(ledger.judge([missing], 10_000)).toEqual({ lasting: [], nextAt: 12_000 });
  expect(ledger.judge([missing, extra], 11_000)).toEqual({ lasting: [], nextAt: 12_000 });
  expect(ledger.judge([missing, extra], 12_000)).toEqual({
    lasting: [{ ...missing, since: 10_000 }],
    nextAt: 13_000,
  });
  const differs: Difference = { ...missing, kind: 'differs' };
  expect(ledger.judge([differs], 20_000)).toEqual({
    lasting: [{ ...differs, since: 10_000 }],
    nextAt: undefined,
  });
});

it('a comparison times a difference anew if it ends and returns', () => {
  const ledger = new Ledger(0);
  ledger.judge([missing], 1);
  ledger.judge([], 2);
  expect(ledger.judge([missing], 3).lasting).toEqual([{ ...missing, since: 3 }]);
});

it('a comparison survives a clock that is set back', () => {
  const ledger = new Ledger(100);
  ledger.judge([missing], 1_000);
  expect(ledger.judge([missing], 500).nextAt).toBe(600);
});
