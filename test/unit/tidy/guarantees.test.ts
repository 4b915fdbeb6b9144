/** The report of `npm run test:property`. */

import { expect, it } from 'vitest';

// The scripts that run before `npm ci` have no types.
const script = new URL('../../../scripts/guarantees.mjs', import.meta.url);
const { guaranteesOf } = await import(script.href);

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
