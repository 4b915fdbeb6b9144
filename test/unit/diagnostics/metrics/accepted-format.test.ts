import { expect, it } from 'vitest';
import { acceptedFormat } from '../../../../src/diagnostics/metrics/accepted-format.ts';

const prometheus =
  'application/openmetrics-text;version=1.0.0;q=0.5,application/openmetrics-text;version=0.0.1;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2';

it.each([
  [prometheus, 'openmetrics'],
  ['application/openmetrics-text', 'openmetrics'],
  ['text/plain, application/openmetrics-text;q=0.1', 'prometheus'],
  ['application/openmetrics-text;q=0', 'prometheus'],
  ['*/*', 'prometheus'],
  ['text/html,*/*;q=0.8', 'prometheus'],
  [undefined, 'prometheus'],
])('the header Accept: %s selects the format %s', (accept, format) => {
  expect(acceptedFormat(accept)).toBe(format);
});
