import { expect, it } from 'vitest';

import { churn } from '../../test/integration/registry/churn.ts';

it('five processes keep up with 300 registrations and deregistrations a second', async () => {
  expect(await churn(300, 30_000)).toBeGreaterThan(285);
});
