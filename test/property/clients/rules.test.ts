/**
 * The five rules of docs/reference/CLIENTS.md#rules hold for both HTTP clients, whatever faults the instances
 * suffer.
 */
// @module-tag long
// @module-tag io

import { setImmediate as nextTurn } from 'node:timers/promises';

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { bodyFormNames, byAddress, byName, libraries } from './callers.ts';
import type { Call, Caller } from './callers.ts';
import { faults, Fleet } from './machines.ts';
import type { Fault } from './machines.ts';

const reads = ['GET', 'OPTIONS', 'QUERY'];
const writes = ['PUT', 'DELETE', 'POST', 'PATCH'];
const warmUp: Call = { method: 'GET', path: '/warm-up', form: 'none', parts: [] };
const seldom = fc.constantFrom(false, false, false, false, true);

const calls = fc
  .array(
    fc.record({
      method: fc.constantFrom(...reads, ...writes),
      form: fc.constantFrom('none', 'none', ...bodyFormNames),
      parts: fc.array(fc.string({ minLength: 1 }), { minLength: 1, maxLength: 3 }),
    }),
    { minLength: 4, maxLength: 8 },
  )
  .map((all) => all.map((call, at): Call => ({ ...call, path: `/${at}` })));

function scenarios(of: readonly Fault[], instances = 3) {
  return fc.record({
    library: fc.constantFrom(...libraries),
    isTls: seldom,
    faults: fc.array(fc.constantFrom(...of), { minLength: instances, maxLength: instances }),
    /** Whether the client has idle connections when the faults strike. */
    isWarm: fc.boolean(),
    isCallerBlocked: seldom,
    calls,
  });
}

type Scenario = ReturnType<typeof scenarios> extends fc.Arbitrary<infer Value> ? Value : never;

async function strike(fleet: Fleet, caller: Caller, scenario: Scenario): Promise<void> {
  if (scenario.isWarm) await Promise.all(scenario.calls.map(() => caller.send(warmUp)));
  await nextTurn();
  fleet.suffer(scenario.faults, scenario.isCallerBlocked);
}

/** Sends the calls, lets the client react to each stage of the faults, and then wakes the paused machines. */
async function play(fleet: Fleet, caller: Caller, scenario: Scenario): Promise<readonly string[]> {
  await strike(fleet, caller, scenario);
  let isOver = false;
  const outcomes = Promise.all(scenario.calls.map((call) => caller.send(call)));
  void outcomes.then(() => (isOver = true));
  await waitFor(() => isOver || fleet.silentPings >= 4, { everyMs: 1 });
  fleet.declareFailures();
  await waitFor(() => isOver || fleet.silentPings >= 12, { everyMs: 1 });
  for (const machine of fleet.machines) machine.wake();
  return outcomes;
}

const options = { strategy: 'round-robin', silenceMs: 5 } as const;

it('a write never reaches a second instance, though reads do', async () => {
  const seen = { readsResent: 0, writesLost: 0 };
  await fc.assert(
    fc.property(scenarios(faults), async (scenario) => {
      using fleet = await Fleet.of(3, scenario.isTls);
      using caller = byName(scenario, fleet, options);
      const outcomes = await play(fleet, caller, scenario);
      const copies = scenario.calls.map(({ method, path }, at) => {
        const count = fleet.arrivals.filter((arrival) => arrival.path === path).length;
        if (reads.includes(method)) seen.readsResent += Number(count > 1);
        else seen.writesLost += Number(count === 1 && outcomes[at] !== 'done');
        return { method, path, count };
      });
      expect(copies.filter(({ method, count }) => writes.includes(method) && count > 1)).toEqual(
        [],
      );
    }),
    { numRuns: cases(30) },
  );
  expectOverall(() => expect(Math.min(seen.readsResent, seen.writesLost)).toBeGreaterThan(0));
});

it('every copy of a request is the same request, and none is sent in clear text', async () => {
  let bodiesResent = 0;
  await fc.assert(
    fc.property(scenarios([...faults, 'restart', 'restart']), async (scenario) => {
      using fleet = await Fleet.of(3, scenario.isTls);
      const allowed = scenario.library === 'undici' && { retryNonIdempotent: true };
      using caller = byName(scenario, fleet, { ...options, ...allowed });
      await play(fleet, caller, scenario);
      for (const { path, form, parts } of scenario.calls) {
        const copies = fleet.arrivals.filter((one) => one.path === path && one.body !== undefined);
        for (const copy of copies) {
          expect(copy).toEqual(copies[0]);
          expect(copy.headers).toContain(path);
          expect(copy.body).toContain(form === 'none' ? '' : parts.join(''));
        }
        if (form !== 'none' && copies.length > 1) bodiesResent += 1;
      }
      expect(fleet.machines.filter(({ clearTexts }) => clearTexts > 0)).toEqual([]);
    }),
    { numRuns: cases(30) },
  );
  expectOverall(() => expect(bodiesResent).toBeGreaterThan(0));
});

it('a signal, a timeout or destroy ends a request in every phase', async () => {
  const endings = fc.record({
    how: fc.constantFrom('signal', 'timeout', 'destroy'),
    afterTurns: fc.nat(12),
    isTls: fc.boolean(),
  });
  const forEver = { waitMs: 600_000, connectTimeoutMs: 600_000, attemptsMax: 9 };
  await fc.assert(
    fc.property(scenarios(['pause', 'vanish', 'drain', 'kill']), endings, async (drawn, end) => {
      const scenario = { ...drawn, isTls: end.isTls };
      using fleet = await Fleet.of(3, scenario.isTls);
      using caller = byName(scenario, fleet, { ...options, ...forEver });
      await strike(fleet, caller, scenario);
      const aborter = new AbortController();
      const signal = end.how === 'timeout' ? AbortSignal.timeout(5) : aborter.signal;
      const limit =
        end.how === 'timeout' && scenario.library === 'node:http' ? { timeoutMs: 5 } : { signal };
      const outcomes: string[] = [];
      for (const call of scenario.calls) {
        void caller.send({ ...call, ...limit }).then((outcome) => outcomes.push(outcome));
      }
      for (let turn = 0; turn < end.afterTurns; turn += 1) await nextTurn();
      if (end.how === 'signal') aborter.abort();
      if (end.how === 'destroy') caller[Symbol.dispose]();
      // No machine ever answers, and no other timer is due, so nothing else can end the requests.
      await waitFor(() => outcomes.length === scenario.calls.length, { everyMs: 1 });
      expect(outcomes).not.toContain('done');
    }),
    { numRuns: cases(40) },
  );
});

it('however many responses are open, the next request is sent', async () => {
  const others = scenarios(['none', 'kill', 'drain'], 2);
  await fc.assert(
    fc.property(others, fc.integer({ min: 65, max: 140 }), async (drawn, streams) => {
      const scenario: Scenario = { ...drawn, isTls: false, faults: ['none', ...drawn.faults] };
      using fleet = await Fleet.of(3, false);
      using caller = byName(scenario, fleet);
      await strike(fleet, caller, scenario);
      for (let at = 0; at < streams; at += 1) void caller.send({ ...warmUp, path: '/events' });
      await waitFor(
        () => fleet.arrivals.filter(({ path }) => path === '/events').length >= streams,
      );
      expect(await caller.send(warmUp)).toBe('done');
    }),
    { numRuns: cases(6) },
  );
});

it('a request by name succeeds, or fails as the same request by address does', async () => {
  const codes = new Set<string>();
  await fc.assert(
    fc.property(scenarios(['pause', 'kill', 'restart'], 1), async (drawn) => {
      // With idle connections, the plain client's error depends on whether it has seen them close.
      const isWarm = drawn.isWarm && drawn.faults[0] !== 'kill';
      const scenario = { ...drawn, isWarm, calls: drawn.calls.slice(0, 1) };
      const outcomeBy = async (create: (fleet: Fleet) => Caller): Promise<string> => {
        using fleet = await Fleet.of(1, scenario.isTls);
        using caller = create(fleet);
        await strike(fleet, caller, scenario);
        const outcome = caller.send(scenario.calls[0] as Call);
        await nextTurn();
        fleet.machines[0]?.wake();
        return await outcome;
      };
      const plain = await outcomeBy((fleet) => byAddress(scenario, fleet.instances[0]?.port ?? 0));
      const named = await outcomeBy((fleet) => byName(scenario, fleet));
      expect([plain, 'done']).toContain(named);
      codes.add(named);
    }),
    { numRuns: cases(30) },
  );
  expectOverall(() => expect([...codes]).toEqual(expect.arrayContaining(['done', 'ECONNREFUSED'])));
});

it('a caller that was blocked while an instance stopped loses no write', async () => {
  await fc.assert(
    fc.property(scenarios(['kill', 'drain'], 1), async (drawn) => {
      const stop: Fault[] = [...drawn.faults, 'none'];
      const scenario = { ...drawn, faults: stop, isWarm: true, isCallerBlocked: true };
      using fleet = await Fleet.of(2, scenario.isTls);
      using caller = byName(scenario, fleet, { strategy: 'round-robin' });
      expect(new Set(await play(fleet, caller, scenario))).toEqual(new Set(['done']));
    }),
    { numRuns: cases(8) },
  );
});
