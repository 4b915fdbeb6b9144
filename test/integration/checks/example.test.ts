/** The example that runs the check machine prints its verdicts. */
// @module-tag long

import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { Child } from '../../support/processes/child.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

describe('the example of the check machine', () => {
  it('prints its verdicts, and exits', async () => {
    const args = [`${root}examples/check-machine.mts`];
    await using child = new Child({ command: process.execPath, args });
    await child.ended;
    expect(child.process.exitCode).toBe(0);
    expect(child.lines).toEqual([
      'so far it is critical',
      expect.stringMatching(/^the disk is (passing|critical): \d+ % free$/),
    ]);
  });
});
