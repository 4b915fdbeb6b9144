import { expect, it } from 'vitest';

import { lifetimeOf } from '../../../../src/registry/serving/lifetime.ts';
import { FakeServer } from '../../../support/fakes/fake-backend.ts';
import { openOn } from '../../../support/fakes/side-by-side.ts';

it('a registry on a backend tells `serve` the address at which it offers a service', async () => {
  await using registry = await openOn(new FakeServer(), 'a');
  await registry.register('web', { port: 1 });
  const [instance] = await registry.waitFor('web');
  expect(lifetimeOf(registry).nodeAddress).toBe(instance?.address);
});
