/** What `schedules` draws, and how it shrinks a failure. No cluster runs here. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { faults, schedules } from '../../../src/testing/fast-check.ts';
import { draw, runDetailsOf } from '../../support/runner/draws.ts';
import type { Fault, Schedule, ScheduleConstraints } from '../../../src/testing/fast-check.ts';
import { seedOr } from '../../support/runner/seed.ts';

const seed = seedOr(7);
const faultsOf = ({ steps }: Schedule): Fault[] => steps.filter(({ kind }) => kind !== 'pass');
const waitsOf = (steps: readonly Fault[]): number[] =>
  steps.flatMap((step) => ('ms' in step ? step.ms : []));

describe('drawn schedules', () => {
  it('are never empty, and often have a quick restart, a short or long fault, or faults that overlap', async () => {
    const texts = (await draw(schedules({ nodes: 3 }), { seed, numRuns: 4_000 })).map(String);
    const perThousand = (pattern: RegExp): number =>
      texts.filter((text) => pattern.test(text)).length / 4;
    expect(perThousand(/^3 servers(; [\d.]+ m?s pass)? \(/)).toBe(0);
    expect(perThousand(/(n\d) crashes; \1 starts again/)).toBeGreaterThan(60);
    expect(perThousand(/(n\d) crashes; \d+ ms pass; \1 starts again/)).toBeGreaterThan(60);
    expect(perThousand(/(n\d) stands still; \d s pass; \1 goes on/)).toBeGreaterThan(20);
    expect(perThousand(/cut off from the others; 60 s pass/)).toBeGreaterThan(60);
    expect(perThousand(/cut off from the others; \d+ m?s pass; n\d crashes/)).toBeGreaterThan(40);
  });

  it('sometimes keep a server down for more than two minutes', async () => {
    const isLongDown = ({ steps }: Schedule): boolean =>
      steps.some((step, at) => {
        if (step.kind !== 'crash') return false;
        const rest = steps.slice(at);
        const end = rest.findIndex((one) => one.kind === 'restart' && one.node === step.node);
        return waitsOf(end < 0 ? rest : rest.slice(0, end)).reduce((a, b) => a + b, 0) > 120_000;
      });
    const drawn = await draw(schedules({ nodes: 3 }), { seed, numRuns: 2_000 });
    expect(drawn.filter(isLongDown).length).toBeGreaterThan(120);
  });

  it('often have many faults without a crash, which could hide their harm', async () => {
    const drawn = await draw(schedules(), { seed, numRuns: 2_000 });
    const kinds = drawn.map((schedule) => new Set(faultsOf(schedule).map(({ kind }) => kind)));
    expect(kinds.filter((all) => !all.has('crash')).length).toBeGreaterThan(200);
  });

  it('mostly wait before the first fault, restart most crashed servers, and favour actions', async () => {
    const drawn = await draw(schedules({ nodes: 3, actions: ['write'] }), { seed, numRuns: 1_000 });
    const count = (kind: Fault['kind']): number =>
      drawn.flatMap(faultsOf).filter((one) => one.kind === kind).length;
    expect(drawn.filter(({ steps }) => steps[0]?.kind === 'pass').length).toBeGreaterThan(700);
    expect(count('restart')).toBeGreaterThan(0.7 * count('crash'));
    expect(count('do')).toBeGreaterThan(1.5 * count('pause'));
  });

  it('have any number of faults, and can begin with one, so that a filter for such schedules ends', async () => {
    const drawn = await draw(schedules(), { seed, numRuns: 1_000 });
    expect(new Set(drawn.map((schedule) => faultsOf(schedule).length)).size).toBe(8);
    expect(drawn.filter(({ steps }) => steps[0]?.kind === 'crash').length).toBeGreaterThan(10);
  });

  it('cut off each server about equally often', async () => {
    const drawn = await draw(schedules({ nodes: 3, kinds: ['cut'] }), { seed, numRuns: 500 });
    const names = drawn.flatMap(faultsOf).flatMap((one) => ('nodes' in one ? one.nodes : []));
    expect(names.filter((name) => name === 'n1').length).toBeLessThan(0.42 * names.length);
  });

  it.each([
    [0, 0, 0],
    [1, 0, 1],
    [30, 2, 30],
    [Infinity, 1, 10],
    [Number.MAX_SAFE_INTEGER, 1, 1_000],
  ])(
    'with faultsMax %d and waitSecondsMax %d have up to %d faults, and no longer wait',
    async (faultsMax, waitSecondsMax, most) => {
      const drawn = await draw(schedules({ faultsMax, waitSecondsMax }), { seed, numRuns: 10 });
      expect(Math.max(...drawn.map((schedule) => faultsOf(schedule).length))).toBe(most);
      expect(Math.max(0, ...drawn.flatMap(({ steps }) => waitsOf(steps)))).toBe(
        waitSecondsMax * 1_000,
      );
    },
  );

  it('hardly ever lack a fault if only some kinds are possible', async () => {
    const drawn = await draw(schedules({ nodes: 3, runningMin: 3, kinds: ['crash', 'cut'] }), {
      seed,
      numRuns: 300,
    });
    expect(drawn.filter((schedule) => faultsOf(schedule).length === 0).length).toBeLessThan(10);
  });

  it('have no fault if none is possible', async () => {
    const drawn = await draw(schedules({ nodes: 1, kinds: ['cut', 'crash'] }), {
      seed,
      numRuns: 10,
    });
    expect(drawn.flatMap(faultsOf)).toEqual([]);
  });

  it.each([{ faultsMax: -1 }, { faultsMax: 2.5 }, { waitSecondsMax: NaN }])(
    'refuse %o by its name',
    (constraints) => {
      expect(() => schedules(constraints)).toThrow(Object.keys(constraints)[0]);
    },
  );
});

describe('drawn resets', () => {
  it('come at once or at a message, also during a cut, and leave room for cuts', async () => {
    const drawn = schedules({ nodes: 2, kinds: ['reset', 'cut'] });
    const text = (await draw(drawn, { seed, numRuns: 200 })).join('\n');
    for (const end of [';', ' while a message is on its way', ' while a message is being handled'])
      expect(text).toContain(`the connections of n2 are reset${end}`);
    expect(text).toMatch(/cut off from the others; the connections/);
    expect(text).toMatch(/servers; [^;]* pass; the connections[^;]*; n. is cut off/);
  });
});

describe('a spared server', () => {
  const nodes = ['db', 'web'];
  const kinds = ['cut', 'crash', 'stop', 'pause', 'reset'] as const;

  it('never crashes or stops, but has all other faults', async () => {
    const drawn = schedules({ nodes, kinds, spared: ['db'], runningMin: 0 });
    const text = (await draw(drawn, { seed, numRuns: 300 })).join('\n');
    expect(text).not.toMatch(/db (?:crashes|stops)/);
    for (const part of [
      'web crashes',
      'web stops',
      'db is cut off',
      'db stands still',
      'db are reset',
    ])
      expect(text).toContain(part);
  });

  it('has no crash among single faults either', async () => {
    const drawn = await draw(faults(nodes, { kinds: ['crash'], spared: ['db'] }), { seed });
    expect(new Set(drawn.map((fault) => 'node' in fault && fault.node))).toEqual(new Set(['web']));
  });

  it.each([
    [{ nodes, spared: ['dp'] }, /spared.*dp.*Give some of db, web\./],
    [{ spared: ['n5', 'n6'] }, /spared.*n6.*Give some of n1, n2, n3, n4, n5\./],
    [{ nodes, spared: 'db' as never }, /spared.*Give a list of names/],
  ])('must be known: %j', (constraints, message) => {
    expect(() => schedules(constraints)).toThrow(message);
  });
});

describe('a failing schedule', () => {
  async function shrink(
    constraints: ScheduleConstraints,
    fails: (schedule: Schedule) => boolean,
    from = seed,
  ) {
    const runs: Schedule[] = [];
    const property = fc.property(schedules(constraints), (schedule) => {
      runs.push(schedule);
      return !fails(schedule);
    });
    const { counterexample, numRuns } = await runDetailsOf(property, {
      seed: from,
      numRuns: 1_000,
    });
    return {
      text: String(counterexample).replace(/ \(seed \d+\)$/, ''),
      runs: runs.slice(numRuns - 1),
    };
  }

  const matches = (pattern: RegExp) => (schedule: Schedule) => pattern.test(String(schedule));
  const isLongPause = ({ steps }: Schedule): boolean =>
    steps.some(
      (step, at) =>
        step.kind === 'pause' &&
        step.node === 'n2' &&
        waitsOf(steps.slice(at)).reduce((a, b) => a + b, 0) >= 7_000,
    );

  it('shrinks to its shortest form, usually in under 60 runs, and none of them twice', async () => {
    const results = await Array.fromAsync({ length: 30 }, (_, at) =>
      shrink({ nodes: 5, waitSecondsMax: 10 }, isLongPause, seed + at),
    );
    for (const { text, runs } of results) {
      expect(text).toBe('5 servers; n2 stands still; 7 s pass');
      expect(new Set(runs.map(String)).size).toBe(runs.length);
    }
    expect(results.filter(({ runs }) => runs.length < 60).length).toBeGreaterThanOrEqual(27);
  });

  it.each([
    [/servers/, '3 servers'],
    [/starts again/, '3 servers; n1 crashes; n1 starts again'],
    [/cut off|reaches/, '3 servers; n1 is cut off from the others'],
    [/are lost/, '3 servers; 5% of the packets are lost, others take up to 1 ms'],
    [/crashes; \d+ m?s pass/, '3 servers; n1 crashes; 1 ms pass'],
  ])('loses all that %s does not need', async (pattern, shortest) => {
    expect((await shrink({}, matches(pattern))).text).toBe(shortest);
  });

  it('becomes one cut if that shows the bug too, and the kinds allow it', async () => {
    const fails = matches(/n1 is cut off from the others; 60 s pass \(|(crashes.*){3}/);
    expect((await shrink({}, fails)).text).toBe(
      '3 servers; n1 is cut off from the others; 60 s pass',
    );
    expect((await shrink({ kinds: ['crash'] }, fails)).text).not.toContain('cut');
  });

  it('never gets a stop of a paused server, which would not end before its restart', async () => {
    const fails = matches(/(n\d) stands still.*\1 stops/);
    const { text } = await shrink({ nodes: 2, kinds: ['pause', 'stop'] }, fails);
    expect(text).toMatch(/^2 servers; (n\d) stands still; \1 goes on; \1 stops$/);
  });

  it.each([
    [/are reset/, '3 servers; the connections of n1 are reset'],
    [/handled/, '3 servers; the connections of n1 are reset while a message is being handled'],
  ])('keeps of its resets only what %s needs', async (pattern, shortest) => {
    expect((await shrink({ kinds: ['reset', 'cut'] }, matches(pattern))).text).toBe(shortest);
  });

  it('never resets a server that it has removed, and may reset the only one', async () => {
    const constraints = { nodes: { min: 1, max: 4 }, kinds: ['reset'] } as const;
    expect((await shrink(constraints, matches(/n3 are/))).text).toMatch(/^3 servers; /);
    expect((await shrink(constraints, matches(/reset/))).text).toMatch(/^1 server; /);
  });

  it('moves no crash to a spared server', async () => {
    const { text, runs } = await shrink({ spared: ['n1'] }, matches(/crashes/));
    expect(text).toBe('3 servers; n2 crashes');
    expect(runs.join()).not.toContain('n1 crashes');
  });

  it('gets no wait if waitSecondsMax is 0', async () => {
    const { runs } = await shrink({ waitSecondsMax: 0 }, matches(/(crashes.*){3}/));
    expect(runs.flatMap(({ steps }) => waitsOf(steps))).toEqual([]);
  });

  it('keeps a server on each side of a cut', async () => {
    const { text } = await shrink({ nodes: { min: 1, max: 4 } }, matches(/cut off/));
    expect(text).toBe('2 servers; n1 is cut off from the others');
  });

  it('takes under 60 runs to shrink also if it needs several faults and waits', async () => {
    const pattern =
      /(\d\d|[4-9]) s pass; n. crashes.*(\d\d|[4-9]) s pass; n. starts again.*(\d\d|[4-9]) s pass; n. crashes/;
    const counts = await Array.fromAsync(
      { length: 30 },
      async (_, at) => (await shrink({}, matches(pattern), seed + at)).runs.length,
    );
    expect(counts.toSorted((a, b) => a - b)[15]).toBeLessThan(60);
  });

  it('obeys the constraints in each attempt, and names only servers that exist', async () => {
    const kinds = ['cut', 'crash', 'pause', 'stop', 'add'] as const;
    const constraints = { nodes: { min: 3, max: 6 }, kinds, runningMin: 3, waitSecondsMax: 5 };
    const isLong = (schedule: Schedule): boolean => faultsOf(schedule).length >= 5;
    const attempts = await Array.fromAsync(
      { length: 30 },
      async (_, at) => (await shrink(constraints, isLong, seed + at)).runs,
    );
    for (const { nodes, steps } of attempts.flat()) {
      const [known, running] = [new Set(nodes), new Set(nodes)];
      expect(nodes.length).toBeGreaterThanOrEqual(3);
      expect(Math.max(0, ...waitsOf(steps))).toBeLessThanOrEqual(5_000);
      for (const [at, step] of steps.entries()) {
        if (step.kind === 'add') known.add(step.node);
        if (step.kind === 'restart' || step.kind === 'add') running.add(step.node);
        if (step.kind === 'crash' || step.kind === 'stop') running.delete(step.node);
        expect([step.kind, steps[at + 1]?.kind]).not.toEqual(['pass', 'pass']);
        const named = 'nodes' in step ? step.nodes : 'node' in step ? [step.node] : [];
        expect(step.kind === 'cut' && [0, known.size].includes(named.length)).toBe(false);
        expect(named.filter((name) => !known.has(name))).toEqual([]);
        expect(running.size).toBeGreaterThanOrEqual(3);
      }
    }
  });
});
