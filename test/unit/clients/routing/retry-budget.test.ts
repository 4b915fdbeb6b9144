/** How many retries there may be for each request. */

import { expect, it } from 'vitest';

import { resolveClientOptions } from '../../../../src/clients/client-options.ts';
import type { RetryBudget } from '../../../../src/clients/routing/retry-budget.ts';
import { Router } from '../../../../src/clients/routing/router.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';

/** How many of 100 retries are allowed now. */
function allowed(budget: RetryBudget): number {
  return Array.from({ length: 100 }, () => budget.retry()).filter(Boolean).length;
}

it('there is a retry for every fifth request of the last ten seconds, and three in any case', () => {
  let now = 5_000;
  const options = resolveClientOptions({ retryBudget: true });
  const router = new Router(new FakeRegistry().asRegistry(), options, () => now);
  const budgetOf = (name: string) =>
    router.upstreamOf(`${name}.service.folkmoot`)?.budget as RetryBudget;
  const budget = budgetOf('log');
  for (let count = 0; count < 50; count += 1) budget.begin();
  expect(allowed(budget)).toBe(10);
  // Other names have budgets of their own.
  expect(allowed(budgetOf('mail'))).toBe(3);
  now = 14_999;
  expect(allowed(budget)).toBe(0);
  // Those that still run count, however long ago they began.
  now = 60_000;
  expect(allowed(budget)).toBe(10);
  for (let count = 0; count < 50; count += 1) budget.end();
  now = 69_999;
  expect(allowed(budget)).toBe(0);
  now = 70_000;
  expect(allowed(budget)).toBe(3);
});

it('without a budget, every retry is allowed', () => {
  const registry = new FakeRegistry();
  registry.set([instanceAt({ port: 1 })]);
  const upstream = new Router(registry.asRegistry(), resolveClientOptions({})).upstreamOf(
    'log.service.folkmoot',
  );
  expect(Array.from({ length: 100 }, () => upstream?.retry([])).filter(Boolean)).toHaveLength(100);
});
