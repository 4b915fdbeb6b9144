/** An undici before version 8 is refused by name. */
// @module-tag io

import { expect, it, vi } from 'vitest';

import { registryDispatcher, registryInterceptor } from '../../../../src/clients/undici/index.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';

vi.mock('undici', async (original) => {
  const { Dispatcher1Wrapper: _, ...older } = await original<Record<string, unknown>>();
  return older;
});

it.each([registryDispatcher, registryInterceptor])('$name refuses an older undici', (create) => {
  expect(() => create(new FakeRegistry().asRegistry())).toThrow(
    expect.objectContaining({
      code: 'ERR_OPTION',
      message: expect.stringContaining('needs undici 8 or later'),
    }),
  );
});
