/** The partitioned log loses no confirmed record: longer schedules, and all 64 partitions of the example. */
// @module-tag long

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { Schedule } from '../../../src/testing/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { logScenarios } from '../../support/example-logs/log-faults.ts';
import { size } from '../../support/runner/night.ts';
import { tellLogScenario } from './log-scenario.ts';

describe('the partitioned log keeps every confirmed record on exactly three servers', () => {
  it.each([
    { what: 'with the settings of the example', options: {}, faultsMax: 2, numRuns: 1 },
    {
      what: 'through many faults',
      options: { count: 6 },
      faultsMax: 6,
      numRuns: size({ ci: 2, night: 6 }),
    },
  ])('$what', async ({ options, faultsMax, numRuns }) => {
    const property = fc.property(logScenarios(faultsMax), async (scenario) => {
      expect(await tellLogScenario(scenario, options)).toBeGreaterThan(0);
    });
    await fc.assert(property, { numRuns: cases(numRuns) });
  });

  it.each(['isFull', 'isReadOnly'] as const)(
    'and still serves reads and reports the fault when its disks refuse writes (%s)',
    async (fault) => {
      const confirmed = await tellLogScenario(
        { nodes: ['a', 'b', 'c'], seed: 1, steps: [] },
        {
          count: 1,
          async prelude({ cluster, ledger, diskOf }) {
            await cluster.until(() => ledger.confirmed.size === 1);
            const report = () => cluster.apps.get('a')?.status()?.partitions[0];
            diskOf('b')[fault] = true;
            await cluster.until(() => report()?.holders.join() === 'a,c');
            for (const name of cluster.names) diskOf(name)[fault] = true;
            await cluster.until(() => report()?.failing.length === 3, { withinMs: 120_000 });
            expect(report()?.holders).toEqual(['a', 'c']);
            for (const key of ledger.confirmed.keys()) {
              expect(await cluster.call('a', () => ledger.faultOfRead(key))).toBeUndefined();
            }
          },
        },
      );
      expect(confirmed).toBeGreaterThan(0);
    },
  );

  it('when a disk is lost after a hand-over to it, while the third server is down', async () => {
    const steps = [
      { kind: 'crash', node: 'n1' },
      { kind: 'planned restart', server: 1 },
      { kind: 'lose disk', server: 2 },
    ] as const;
    const scenario = { nodes: ['n1', 'n2', 'n3'], seed: 1, steps };
    expect(await tellLogScenario(scenario, { count: 6 })).toBeGreaterThan(0);
  });

  it('when the server without seeds returns empty between two crashes', async () => {
    const schedule = Schedule.parse(`4 servers; n1 stops; 10 s pass; n1 starts again; n2 crashes;
      n3 crashes; 1 s pass (seed 797472008)`);
    expect(await tellLogScenario(schedule, { count: 6 })).toBeGreaterThan(0);
  });
});
