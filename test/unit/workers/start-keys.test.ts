/** Which keys a process may bring to a shared node. Each digit is a key, and the primary key comes first. */

import { expect, it } from 'vitest';

import { fitsNode, keepsOtherKeys, reviewKeys } from '../../../src/workers/sharing/start-keys.ts';

const keysOf = (digits: string) => digits.split('').map((digit) => Buffer.alloc(16, digit));

it.each([
  ['no key, like the node', '', '', '', 'starts'],
  ['the same key', '1', '1', '1', 'starts'],
  ['the configuration before step 1', '1', '1', '12', 'starts'],
  ['the configuration before step 2', '1', '12', '21', 'starts'],
  ['the configuration before step 3', '1', '21', '2', 'warns'],
  ['the first configuration after a rotation by gossip', '1', '2', '1', 'starts'],
  ['a new key', '1', '1', '2', 'is refused'],
  ['a new key, and the old one as its spare', '1', '1', '21', 'is refused'],
  ['the spare key as its key, which was never installed', '12', '1', '21', 'is refused'],
  ['only the spare key', '12', '12', '2', 'is refused'],
])('a process with %s', (_, atStart, present, given, outcome) => {
  const node = { atStart: keysOf(atStart), present: keysOf(present) };
  const start = keepsOtherKeys(keysOf(given), node) ? 'warns' : 'starts';
  expect(fitsNode(keysOf(given), node) ? start : 'is refused').toBe(outcome);
});

it.each([
  ['all processes have both keys', '12', '', '12 12', '12', ''],
  ['one process still has the spare key', '12', '12', '12 1', '12', ''],
  ['the last process with the spare key has ended', '12', '12', '1 1', '1', '2'],
  ['no process has an installed key', '12', '1', '1 1', '1', ''],
  ['only one process has an installed key', '12', '1', '1 12', '1', ''],
  ['no process has the primary key', '21', '12', '1', '1', ''],
  ['all processes have a key that is not installed', '1', '1', '12', '1', ''],
])('the keys of a node if %s', (_, present, before, processes, configured, dropped) => {
  expect(reviewKeys(keysOf(present), keysOf(before), processes.split(' ').map(keysOf))).toEqual({
    configured: keysOf(configured),
    dropped: keysOf(dropped),
  });
});
