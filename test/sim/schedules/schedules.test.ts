/** Generated faults are possible in their order, shrink to a short script, and can be repeated. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import type { FolkmootNode } from '../../../src/index.ts';
import { draw, runDetailsOf } from '../../support/runner/draws.ts';
import { clusters, faults, schedules } from '../../../src/testing/fast-check.ts';
import { Schedule, startCluster } from '../../../src/testing/index.ts';
import type { Fault } from '../../../src/testing/index.ts';
import { seedOr } from '../../support/runner/seed.ts';

const seed = seedOr(7);
const names = ['web-1', 'web-2', 'db-1'];

/** Tracks which servers run and which are paused. Throws on an impossible fault. */
function follow({ nodes, steps }: Schedule): { runningMin: number } {
  const running = new Set(nodes);
  const paused = new Set<string>();
  let isCut = false;
  let isDisturbed = false;
  let runningMin = running.size;
  const demand = (holds: boolean, step: Fault): void => {
    if (!holds) throw new Error(`makes no sense: ${JSON.stringify(step)}`);
  };
  for (const step of steps) {
    if (step.kind === 'reset') demand(step.nodes.length > 0, step);
    else if (step.kind === 'cut') {
      demand(!isCut && step.nodes.length > 0 && step.nodes.length < nodes.length, step);
      isCut = true;
    } else if (step.kind === 'heal') {
      demand(isCut, step);
      isCut = false;
    } else if (step.kind === 'disturb' || step.kind === 'calm') {
      demand(isDisturbed === (step.kind === 'calm'), step);
      isDisturbed = !isDisturbed;
    } else if (step.kind === 'crash') {
      demand(running.delete(step.node), step);
      paused.delete(step.node);
    } else if (step.kind === 'restart') {
      demand(!running.has(step.node), step);
      running.add(step.node);
    } else if (step.kind === 'pause' || step.kind === 'do') {
      demand(running.has(step.node) && !paused.has(step.node), step);
      if (step.kind === 'pause') paused.add(step.node);
    } else if (step.kind === 'resume') demand(paused.delete(step.node), step);
    else demand(step.kind === 'pass' && step.ms > 0, step);
    runningMin = Math.min(runningMin, running.size);
  }
  return { runningMin };
}

describe('generated schedules', () => {
  it('contain only possible steps, and obey their constraints', async () => {
    const kinds = new Set<string>();
    await fc.assert(
      fc.property(schedules({ actions: ['write'], runningMin: 2, faultsMax: 20 }), (schedule) => {
        expect(schedule.nodes.length).toBeGreaterThanOrEqual(3);
        expect(follow(schedule).runningMin).toBeGreaterThanOrEqual(2);
        for (const { kind } of schedule.steps) kinds.add(kind);
      }),
      { seed, numRuns: 500 },
    );
    expect(kinds.size).toBe(11);
    const cuts = await draw(schedules({ nodes: names, kinds: ['cut'] }), { seed, numRuns: 100 });
    const found = new Set(cuts.flatMap(({ steps }) => steps.map(({ kind }) => kind)));
    expect(found).toEqual(new Set(['cut', 'heal', 'pass']));
    expect(() => schedules({ kinds: [] })).toThrow(/cut, crash, pause, disturb/);
  });

  it('are the same after they were printed and read', async () => {
    for (const nodes of [names, 1, { min: 2, max: 40 }]) {
      await fc.assert(
        fc.property(schedules({ nodes, actions: ['write a record'] }), (schedule) => {
          expect(Schedule.parse(schedule.toString())).toEqual(schedule);
        }),
        { seed, numRuns: 200 },
      );
    }
    expect(() => Schedule.parse('3 servers; n1 explodes')).toThrow(/n1 explodes/);
  });

  it('shrink to a minimal failing schedule, which can be printed and replayed', async () => {
    /** Deliberately faulty code: it keeps a member as failed even after the member returns. */
    const code = (node: FolkmootNode): readonly string[] => {
      const gone: string[] = [];
      node.member$.subscribe(({ kind, members }) => {
        if (kind === 'member-failed') gone.push(...members.map(({ name }) => name));
      });
      return gone;
    };
    const run = async (schedule: Schedule): Promise<boolean> => {
      const cluster = await startCluster(schedule, code);
      await cluster.play(schedule);
      await cluster.settle();
      return [...cluster.apps.values()].every((gone) => gone.length === 0);
    };
    const property = fc.property(schedules({ nodes: names, kinds: ['cut', 'pause'] }), run);
    const { counterexample, counterexamplePath: path } = await runDetailsOf(property, { seed });
    const [found] = counterexample ?? [];
    expect(String(found)).toMatch(
      /^web-1, web-2 and db-1; web-1 (is cut off from the others|stands still); \d s pass \(seed \d+\)$/,
    );
    // Repeat the failure from fast-check's path, and from the printed schedule.
    const again = await runDetailsOf(property, { seed, path: path ?? '', endOnFailure: true });
    expect(again.counterexample).toEqual(counterexample);
    expect(again.numRuns).toBe(1);
    expect(await run(Schedule.parse(String(found)))).toBe(false);
  });
});

describe('a cluster that plays a schedule', () => {
  it('applies each step, and skips the steps that are impossible', async () => {
    const schedule = Schedule.parse(`web-1, web-2 and db-1;
      the cut is mended; web-1 crashes; web-1 crashes; web-1 stands still; db-1 is to write; 20 s pass;
      web-1 starts again; web-2 stands still; web-2 is to write; 500 ms pass; web-2 goes on (seed 3)`);
    const written: string[] = [];
    const cluster = await startCluster(schedule, (node) => node.name);
    await cluster.play(schedule, { write: (name) => written.push(`${name} ${cluster.now}`) });
    expect(written).toEqual(['db-1 500']);
    expect(cluster.now).toBe(21_000);
    expect(cluster.can({ kind: 'restart', node: 'web-1' })).toBe(false);
    await expect(cluster.play(schedule)).rejects.toThrow(/write/);
    await cluster.settle();
    expect([...cluster.apps.keys()]).toEqual(names);
  });

  it('settles without any fault but crashes', async () => {
    const schedule = Schedule.parse('4 servers; n4 crashes; n1 stands still');
    const cluster = await startCluster(schedule, () => null);
    const ends = [
      { kind: 'heal' },
      { kind: 'calm' },
      { kind: 'resume', node: 'n1' },
      { kind: 'restart', node: 'n4' },
    ] as const;
    const disturbed = { kind: 'disturb', lossRate: 0.1, delayMs: 50 } as const;
    const steps = [disturbed, { kind: 'cut', nodes: ['n2'] }] as const;
    await cluster.play({ steps: [...schedule.steps, ...steps] });
    expect(ends.map((end) => cluster.can(end))).toEqual([true, true, true, true]);
    await cluster.settle();
    expect(ends.map((end) => cluster.can(end))).toEqual([false, false, false, true]);
  });

  it('shows the script when code throws', async () => {
    const schedule = Schedule.parse('3 servers; n2 crashes; 30 s pass');
    const cluster = await startCluster(schedule, (node) => {
      node.member$.subscribe(({ kind }) => {
        if (kind === 'member-failed') throw new Error('did not expect that');
      });
    });
    const text = /did not expect that[^]*simulation: 1[^]*n2 crashes\n[^]*30 s pass/;
    await expect(cluster.play(schedule)).rejects.toThrow(text);
  });

  it("takes single faults, for commands of the test's own", async () => {
    const property = fc.property(
      clusters({ nodes: names }),
      fc.array(faults(names), { maxLength: 10 }),
      async (setup, steps) => {
        const cluster = await startCluster(setup, () => null);
        for (const step of steps.filter((fault) => cluster.can(fault))) {
          await cluster.play({ steps: [step, { kind: 'pass', ms: 5_000 }] });
        }
        await cluster.settle();
      },
    );
    await fc.assert(property, { seed, numRuns: 10 });
  });
});
