/** Small programs see the same in a simulated server as in a real process. Add one for each difference that you mend. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

async function seenIn(place: 'real' | 'simulated'): Promise<object> {
  const args = [join(import.meta.dirname, 'like-real/run.mjs'), place];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 100_000 });
  return JSON.parse(stdout) as object;
}

it('each program sees the same in a simulated server as in a real process', async () => {
  const [real, simulated] = await Promise.all([seenIn('real'), seenIn('simulated')]);
  expect(Object.keys(real).length).toBeGreaterThan(20);
  expect(simulated).toEqual(real);
});
