/** An interop file that runs alone gets the releases that it needs, and no others. */

import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';

import { setUpFlagsFor } from '../../support/runner/global-setup.ts';
import { releases } from '../../support/machine/peer-records.ts';
import { releaseOf } from '../../support/machine/releases.ts';

it.each([
  ['leave', ['--quick', '--releases=']],
  ['kubernetes', ['--releases=']],
  ['traefik', ['--releases=']],
  ['registry-zookeeper', ['--releases=']],
  ['released-wide', ['--quick', '--releases=0.1.0,0.2.0']],
  ['released-types', ['--quick', `--releases=${releases.join()}`]],
])('interop/%s is set up with %j', (name, flags) => {
  const file = new URL(`../../interop/${name}.test.ts`, import.meta.url);
  expect(setUpFlagsFor(readFileSync(file, 'utf8'))).toEqual(flags);
});

it('a release that was never set up is an error, unless the long tests are left out', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('FOLKMOOT_TEST_QUICK', 'true');
  expect(releaseOf('0.0.1').isReady).toBe(false);
  vi.stubEnv('FOLKMOOT_TEST_QUICK', undefined);
  expect(() => releaseOf('0.0.1')).toThrow('npm run setup');
});
