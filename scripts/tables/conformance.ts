/**
 * How many tests of each Go package have one here that asserts the same. Comments of our tests say
 * where Folkmoot decides otherwise, the page itself what is not applicable.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { code, tableOf } from './markdown.ts';
import { root } from './root.ts';

/** The names of Go's tests, by package. */
export const goTests = JSON.parse(
  readFileSync(join(root, 'test/unit/conformance/go-tests.json'), 'utf8'),
) as Readonly<Record<string, readonly string[]>>;

const page = readFileSync(join(root, 'docs/internals/CONFORMANCE.md'), 'utf8');

/** Go's tests that have none here: the first column of a section's table. */
export const notApplicable = (page.split('\n## Not applicable\n')[1] ?? '')
  .split('\n')
  .flatMap((row) => row.split(' | ')[0]?.match(/\bTest\w+/g) ?? []);

/** Go's tests with whose behaviour ours differs, as `// Differs from TestX: why` above ours says. */
export const differently = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.ts'))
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
  const head = ['Go package', 'tests', 'the same here', 'decided differently', 'not applicable'];
  return tableOf(head, rows);
}
