/**
 * Counts the tests of each Go package that have a counterpart in Folkmoot. Deliberate differences are read
 * from comments in the tests. The tests that do not apply are read from TESTING.md.
 */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { code, tableOf } from './markdown.ts';
import { root } from './root.ts';

/** The names of Go's tests, by package. */
export const goTests = JSON.parse(
  readFileSync(join(root, 'test/unit/conformance/go-tests.json'), 'utf8'),
) as Readonly<Record<string, readonly string[]>>;

const page = readFileSync(join(root, 'docs/internals/TESTING.md'), 'utf8');

/** The Go tests without a counterpart, from the first column of the table "Not applicable". */
export const notApplicable = (page.split('\n### Not applicable\n')[1]?.split('\n#')[0] ?? '')
  .split('\n')
  .flatMap((row) => row.split(' | ')[0]?.match(/\bTest\w+/g) ?? []);

/** The Go tests that a comment of the form `// Differs from TestX: reason` names. */
export const differently = globSync('**/*.ts', { cwd: join(root, 'test') })
  .flatMap((path) => [
    ...readFileSync(join(root, 'test', path), 'utf8').matchAll(/^ *\/\/ Differs from ([^:]+):/gm),
  ])
  .flatMap(([, names = '']) => names.split(/,\s+(?:\/\/ )?/));

export function conformanceTable(): string {
  const rows = Object.entries(goTests).map(([folder, all]) => {
    const others = [differently, notApplicable].map(
      (listed) => all.filter((name) => listed.includes(name)).length,
    );
    const same = all.length - others.reduce((sum, count) => sum + count, 0);
    return [code(folder), all.length, same, ...others];
  });
  const head = ['Go package', 'tests', 'same behaviour', 'different on purpose', 'not applicable'];
  return tableOf(head, rows);
}
