/** The report of `npm run test:property`. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { testFilesIn } from '../../support/runner/test-files.ts';

// The scripts that run before `npm ci` have no types.
const script = new URL('../../../scripts/guarantees.mjs', import.meta.url);
const { guaranteesOf, summaryOf } = await import(script.href);

const pass = (path: string, title: string) => ({ file: `test/property/${path}.test.ts`, title });

it('the report leads with convergence and Lamport conflicts, and lists each guarantee once', () => {
  const passes = [
    pass('a-new-folder/rules', 'a rule > holds (undici)'),
    pass('a-new-folder/rules', 'a rule > holds (node:http)'),
    pass('ordering/lamport-clocks', 'clocks never fall'),
    pass('ordering/lamport-conflicts', 'the later intent wins'),
    pass('cluster/convergence', 'all nodes agree'),
  ];
  expect(guaranteesOf(passes, []).join('\n')).toBe(`
Convergence
  ✓ all nodes agree

Lamport times and conflicts
  ✓ the later intent wins
  ✓ clocks never fall

Other
  ✓ a rule holds`);
});

it('the report leaves out a guarantee if one of its variants has failed', () => {
  const passed = pass('clients/rules', 'a rule > holds (undici)');
  const failed = { name: `${passed.file} > a rule > holds (node:http)` };
  expect(guaranteesOf([passed], [failed])).toEqual([]);
});

const rest = {
  failures: [],
  skipReasons: ['too slow', 'not Linux', 'too slow'],
  listFile: 'list.txt',
};

it('the summary counts the guarantees and cases of each topic, and the skipped tests by reason', () => {
  const passes = [
    pass('ordering/lamport-clocks', 'a fixed case holds'),
    { ...pass('cluster/convergence', 'all agree (LAN)'), cases: 1_000, seed: 7 },
    { ...pass('cluster/convergence', 'all agree (WAN)'), cases: 200, seed: 7 },
    { ...pass('ordering/lamport-conflicts', 'the later intent wins'), cases: 30, seed: 7 },
  ];
  expect(summaryOf({ passes, ...rest })).toEqual([
    'Topic                            Guarantees held     Cases tried',
    'Convergence                                    1           1,200',
    'Lamport times and conflicts                    2              30',
    'Total                                          3           1,230',
    '',
    'Tests of the same guarantee, such as one for each client, count once here.',
    'Seed: 7. FOLKMOOT_SEED draws other cases, and FOLKMOOT_CASES more.',
    'All guarantees: list.txt',
    'Skipped: 2 (too slow), 1 (not Linux)',
  ]);
});

it('the summary of all properties fits 24 lines of 80 columns, with the sum and a prompt', () => {
  const passes = testFilesIn('property').map(({ path }) => ({
    file: path,
    title: path,
    cases: 1e6,
    seed: 2 ** 32,
  }));
  const lines: string[] = summaryOf({ passes, ...rest });
  expect(lines[1]).toMatch(/^Convergence/);
  expect(lines.length).toBeLessThanOrEqual(22);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});

it('a property notes its seed and its number of cases for the summary', async ({ task }) => {
  for (const numRuns of [3, 4])
    await fc.assert(fc.property(fc.nat(), Number.isInteger), { numRuns, seed: 5 });
  expect(task.meta).toEqual({ cases: 7, seed: 5 });
});
