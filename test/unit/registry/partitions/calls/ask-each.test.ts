/** With `noteFile`, a move must use `askEach`. */

import { expect, it } from 'vitest';

import { withAskEach } from '../../../../../src/registry/partitions/calls/ask-each.ts';
import { instancesOf } from '../../../../support/partitions/partitions-fixture.ts';

it.each(['acquire', 'sync'] as const)('the error says that %s has not called it', async (call) => {
  const { signal } = new AbortController();
  const move = { call, partition: 0, holders: instancesOf('a held', 3), signal };
  await expect(
    withAskEach({ service: 'log', noteFile: {} as never }, move, () => {}),
  ).rejects.toThrow(`${call} has ended without calling askEach.`);
});
