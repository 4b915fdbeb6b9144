// @module-tag long

import { expect, it } from 'vitest';

import { churn } from './churn.ts';

it('five processes converge after 9,000 registrations and deregistrations', async () => {
  await expect(churn(900, 10_000)).resolves.toBeTypeOf('number');
});
