/** What is stored as JSON is read back whole; what others have stored is read as far as it makes sense. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import {
  fromStored,
  jsonOrUndefined,
  toStored,
} from '../../../../src/backends/entries/entry-json.ts';
import { entry } from '../any-entry.ts';

it('an entry is read back from JSON as it was written', async () => {
  await fc.assert(
    fc.property(entry, (written) => {
      const text = JSON.stringify(toStored(written));
      expect(fromStored(jsonOrUndefined(text), written.version)).toEqual(written);
    }),
  );
});

it('stored JSON never throws, and gives an instance only with a valid name, address and port', async () => {
  const least = { service: 'log', address: '10.0.0.1', port: 80 };
  const shown = fromStored({ ...least, weight: -1, tags: 'x', checks: [{}], meta: { a: 1 } }, 7);
  expect(shown).toMatchObject({
    node: '10.0.0.1',
    epoch: 0,
    version: 7,
    record: {
      ...least,
      id: 'log 80',
      weight: 1,
      tags: [],
      checks: [],
      meta: new Map([['a', '1']]),
    },
  });
  for (const wrong of [{ address: 'a/b' }, { address: '' }, { port: 70_000 }, { service: 1 }]) {
    expect(fromStored({ ...least, ...wrong }, 7)).toBeUndefined();
  }
  await fc.assert(fc.property(fc.jsonValue(), (value) => void fromStored(value, 1)));
});
