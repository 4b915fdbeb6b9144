/** Checks which folders the tests may use. A relative path in any string counts, so `new URL` does too. */

import { posix } from 'node:path';
import { expect, it } from 'vitest';
import { trackedFiles } from './tree.ts';

const projects = new Set(['unit', 'property', 'sim', 'integration', 'interop']);

/** The tests that check a benchmark or run a stress scenario at a small size. */
const testsOfTools = [
  'test/integration/workers/hostile.test.ts',
  'test/interop/bench.test.ts',
  'test/interop/consul-differential.test.ts',
  'test/interop/stress.test.ts',
  'test/sim/detection/process-death.test.ts',
  'test/unit/bench/report.test.ts',
];

const uses = trackedFiles()
  .filter(({ path }) => /^test\/.*\.[cm]?[jt]s$/.test(path))
  .flatMap(({ path, text }) =>
    [...text.matchAll(/['"`](?<relative>\.\.\/[\w./-]+)/g)].map(({ groups }) => ({
      user: path,
      used: posix.join(posix.dirname(path), groups?.['relative'] ?? ''),
    })),
  );

it('only the files of a project use its helpers; shared ones belong in test/support', () => {
  const foreign = uses.filter(({ user, used }) => {
    const [top, folder = ''] = used.split('/');
    return top === 'test' && projects.has(folder) && !user.startsWith(`test/${folder}/`);
  });
  expect(foreign).toEqual([]);
});

it('only the tests of the benchmarks and of the stress scenarios use their files', () => {
  const users = uses.filter(({ used }) => /^(?:bench|stress)\//.test(used)).map(({ user }) => user);
  expect(new Set(users)).toEqual(new Set(testsOfTools));
});
