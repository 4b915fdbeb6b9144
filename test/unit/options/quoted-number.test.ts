import { expect, it } from 'vitest';

import { parseInteger } from '../../../src/options/parse-option.ts';

it.each([
  ['8080', /Write it without quotes, or convert it with Number\(\)\.$/],
  ['many', /Give a whole number of at least 0\.$/],
])('the string %j for a number is refused with its remedy', (text, message) => {
  expect(() => parseInteger('port', text, { min: 0 })).toThrow(message);
});
