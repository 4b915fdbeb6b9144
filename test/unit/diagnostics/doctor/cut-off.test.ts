import { expect, it } from 'vitest';
import { cutOffFindings } from '../../../../src/diagnostics/doctor/cut-off.ts';

it('the doctor blames the node itself while the node is cut off, and only then', () => {
  expect(cutOffFindings({})).toEqual([]);
  expect(cutOffFindings({ isCutOff: true })).toMatchObject([
    { check: 'cut-off', verdict: 'fail', text: expect.stringContaining('probably its own') },
  ]);
});
