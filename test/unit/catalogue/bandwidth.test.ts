/** The defaults of the two limits on the registry's bandwidth. */

import { expect, it } from 'vitest';

import { resolveRegistryOptions } from '../../../src/registry/options/registry-options.ts';

const kibi = 1_024;

it.each([
  [{}, 128, 256],
  [{ bytesPerSecondMax: kibi }, 1, 32],
  [{ bytesPerSecondMax: 64 * kibi }, 64, 32],
  [{ burstBytesMax: 4 * kibi }, 8, 4],
  [{ bytesPerSecondMax: 512 * kibi }, 512, 256],
  [{ burstBytesMax: 512 * kibi }, 128, 512],
  [{ bytesPerSecondMax: kibi, burstBytesMax: 512 * kibi }, 1, 512],
])('the limits %j allow %i KiB a second, and bursts of %i KiB', (limits, rate, burst) => {
  expect(resolveRegistryOptions({ limits }).limits).toMatchObject({
    bytesPerSecondMax: rate * kibi,
    burstBytesMax: burst * kibi,
  });
});
