/** A released test runs again exactly if it, or something that it uses, has changed. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { changedTests, publicTests } from '../../released/selection.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';

type Files = Readonly<Record<string, string | undefined>>;

function folderWith(files: Files): string {
  const root = folderUntil(onTestFinished);
  for (const [file, text] of Object.entries(files)) {
    if (text === undefined) continue;
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }
  return root;
}

describe('a released test', () => {
  const test = 'test/sim/a.test.ts';
  const code = `
    import { createNode } from '../../src/index.ts';
    import { helper } from '../support/helper.ts';
    import type { Shape } from '../support/shape.ts';
    open(new URL(\`../fixtures/\${name}.json\`, import.meta.url), '../../docs/', 'guides/READ.md');
    compile(join(root, 'examples/tsconfig.json'));
    describe(\`a group\`, () => it.skipIf(false).each(['a row'])('a title', () => emit('an event', 1)));
    expect(sizeOf('api')).toBe(1n);`;
  const release = {
    [test]: code,
    'package-lock.json': '{ "version": "0.7.0" }',
    'src/index.ts': 'one();',
    'test/support/helper.ts': "start(new URL('program.mjs', import.meta.url));",
    'test/support/program.mjs': 'one();',
    'test/support/shape.ts': 'type Shape = 1;',
    'test/fixtures/answer.json': '1',
    'docs/guides/READ.md': 'npm install folkmoot-0.7.0.tgz',
    'docs/guides/UNREAD.md': 'one',
    'docs/api/README.md': 'one',
    'examples/tsconfig.json': '{}',
    'examples/example.mts': 'one();',
  };
  const changedBy = (change: Files): string[] =>
    changedTests(folderWith(release), folderWith({ ...release, ...change }), [test]);

  it.each(
    Object.entries<Files>({
      'an assertion has changed': { [test]: code.replace('1n', '2n') },
      'a line was added': { [test]: `${code}\nloosen();` },
      'a row of its table has changed': { [test]: code.replace('a row', 'another') },
      'it is skipped now': { [test]: code.replace('false', 'true') },
      'a string that is no title has changed': { [test]: code.replace('an event', 'another') },
      'its file was removed': { [test]: undefined },
      'a helper has changed': { 'test/support/helper.ts': 'two();' },
      "a helper's program has changed": { 'test/support/program.mjs': 'two();' },
      'a file with a composed path has changed': { 'test/fixtures/answer.json': '2' },
      'its page has changed': { 'docs/guides/READ.md': 'npm install folkmoot' },
      'a file that it compiles has changed': { 'examples/example.mts': 'two();' },
    }),
  )('runs again if %s', (_, change) => {
    expect(changedBy(change)).toEqual([test]);
  });

  it.each(
    Object.entries<Files>({
      'the product': { 'src/index.ts': 'two();' },
      'a comment': { [test]: `// A comment.\n${code}` },
      'its title': { [test]: code.replace('a title', 'another') },
      "its group's title": { [test]: code.replace('a group', 'another') },
      'a type': { 'test/support/shape.ts': 'type Shape = 2;' },
      "the API's reference": { 'docs/api/README.md': 'two' },
      'another page': { 'docs/guides/UNREAD.md': 'two' },
      'the version': {
        'package-lock.json': '{ "version": "0.8.0" }',
        'docs/guides/READ.md': 'npm install folkmoot-0.8.0.tgz',
      },
    }),
  )('does not run again for a change of %s', (_, change) => {
    expect(changedBy(change)).toEqual([]);
  });

  it('is public unless it, or a helper in its folder, uses an internal module', () => {
    const root = folderWith({
      'src/index.ts': '',
      'src/inner.ts': '',
      'build/inner.js': '',
      'test/sim/exports.test.ts': "import '../../src/index.ts';",
      'test/sim/types.test.ts': "import type { Inner } from '../../src/inner.ts';",
      'test/sim/compiled.test.ts': "import '../../build/inner.js';",
      'test/sim/helped.test.ts': "import './helper.ts';",
      'test/sim/helper.ts': "import '../../src/inner.ts';",
    });
    expect(publicTests(root, 'sim')).toEqual([
      'test/sim/exports.test.ts',
      'test/sim/types.test.ts',
    ]);
  });
});
