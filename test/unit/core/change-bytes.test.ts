import { expect, it } from 'vitest';

import { changeBytes } from './change-bytes.ts';

it.each(['join', 'services', 'tags', 'failure'] as const)(
  '%s: a hundred times the members take twice the bytes',
  (change) => {
    expect(changeBytes(change, 3_000) / changeBytes(change, 30)).toBeCloseTo(2, 0);
  },
);
