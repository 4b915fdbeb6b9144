import { expect, it } from 'vitest';

import { nearestText } from '../../../src/options/known-options.ts';

it.each([
  ['wep', 'web'],
  ['wbe', 'web'],
  ['WBE', 'web'],
  ['dbs', 'db'],
  ['webxx', 'web'],
  ['database', undefined],
])('nearestText(%j) returns %j', (text, nearest) => {
  expect(nearestText(text, ['db', 'one', 'web'])).toBe(nearest);
});
