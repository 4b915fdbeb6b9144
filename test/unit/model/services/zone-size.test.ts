import { expect, it } from 'vitest';

import { ZoneSize } from '../../../../src/model/services/zone-size.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';

/** Each letter is an instance: running, failed, or long gone. */
const zoneOf = (letters: string) =>
  Array.from(letters, (letter) => ({
    ...instanceAt({ port: 80 }),
    ...(letter !== 'r' && { nodeStatus: 'failed' as const }),
    ...(letter === 'g' && { isLongGone: true as const }),
  }));

it.each([
  ['lost machines count until they are replaced', 'rrr rff rgg rrgg rrrgg', [3, 3, 3, 3, 3]],
  ['replaced machines count until they are long gone', 'rr rf rrf rrg', [2, 2, 3, 2]],
  ['reaped machines do not count', 'rr rf rg r', [2, 2, 2, 1]],
  ['a graceful scale-down is no loss', 'rrrgg rgg', [3, 1]],
])('%s', (_, steps, sizes) => {
  const size = new ZoneSize();
  expect(steps.split(' ').map((step) => size.count(zoneOf(step)))).toEqual(sizes);
});
