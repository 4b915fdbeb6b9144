/** The words in which the scenarios of `test/sim` are written. */

import { runScenario } from '../../../src/testing/index.ts';
import type { Operation, Scenario, SimulationOptions } from '../../../src/testing/index.ts';
import { seeds } from './to-survive.ts';

export const minuteMs = 60_000;

export const converged = (withinMs: number): Operation => ({
  kind: 'expect',
  that: { kind: 'converged' },
  withinMs,
});
export const never = (event: 'member-failed' | 'member-suspect' | 'member-leave'): Operation => ({
  kind: 'expect',
  that: { kind: 'no-event', event },
});
export const sees = (
  name: string,
  status: 'alive' | 'failed' | 'left' | 'unknown',
  withinMs = 0,
): Operation => ({
  kind: 'expect',
  that: { kind: 'status', name, status },
  withinMs,
});
export const boot = (count: number): Operation[] => [
  { kind: 'start-many', count },
  converged(minuteMs),
];

export function scenarioOf(title: string, operations: readonly Operation[]): Scenario {
  return { title, operations };
}

export function tell(scenario: Scenario, options: SimulationOptions = {}) {
  return seeds.map((seed) => runScenario(scenario, { ...options, seed }));
}

/** All live nodes know the same services: those that each of them offers. */
export const sameServices = (withinMs: number): Operation => ({
  kind: 'expect',
  that: { kind: 'catalogues' },
  withinMs,
});
/** Exactly these services of a member are known `at` those nodes, or everywhere. */
export const knows = (
  owner: string,
  ids: readonly string[],
  withinMs = 0,
  at?: readonly string[],
): Operation => ({
  kind: 'expect',
  that: { kind: 'services', owner, ids, ...(at === undefined ? {} : { at }) },
  withinMs,
});
export const register = (node: string, services: Readonly<Record<string, string>>): Operation => ({
  kind: 'register',
  node,
  services,
});
export const run = (forMs: number): Operation => ({ kind: 'run', forMs });
