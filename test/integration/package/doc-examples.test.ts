/** The examples in the doc comments, which an editor shows, compile against the built package. */

import { execFile } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Declarations } from '../../../scripts/api/declarations.ts';
import { readSubpaths } from '../../../scripts/api/subpaths.ts';
import { root } from '../../../scripts/tables/root.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';

/** An example may use these names, and Folkmoot's exports, without declaring them. */
const given = `
declare const http: typeof import('node:http');
declare const server: import('node:http').Server;
declare const node: Awaited<ReturnType<typeof import('folkmoot').createNode>>;
declare const registry: Awaited<ReturnType<typeof import('folkmoot/registry').createRegistry>>;
declare const partitions: ReturnType<typeof registry.partitions>;
`;

const importPaths = new Map(
  readSubpaths(new Declarations()).flatMap(({ name, exports }) =>
    [...exports.keys()].map((exported) => [exported, name] as const),
  ),
);

it('each example in a doc comment compiles', async () => {
  mkdirSync(join(root, '.cache'), { recursive: true });
  const folder = folderUntil(onTestFinished, join(root, '.cache'));
  for (const path of globSync('**/*.ts', { cwd: join(root, 'src') })) {
    for (const [index, code] of examplesIn(path).entries()) {
      writeFileSync(join(folder, `${path.replaceAll(/\W/g, '-')}-${index}.mts`), withImports(code));
    }
  }
  expect(readdirSync(folder).length).toBeGreaterThan(30);
  writeFileSync(join(folder, 'given.d.ts'), given);
  expect(await errorsIn(folder)).toBe('');
});

function examplesIn(path: string): string[] {
  const text = readFileSync(join(root, 'src', path), 'utf8').replaceAll(/^ *\* ?/gm, '');
  const examples = [...text.matchAll(/^@example\n```[jt]s\n(.*?)^```$/gms)];
  expect(examples, `each example in ${path} is a code block`).toHaveLength(
    text.split('@example').length - 1,
  );
  return examples.map(([, code]) => code!);
}

function withImports(code: string): string {
  const imported = code
    .match(/^import .* from/gm)
    ?.join()
    .match(/\w+/g);
  const imports = [...new Set(code.match(/(?<![.\w])\w+/g))]
    .filter((name) => importPaths.has(name) && !imported?.includes(name))
    .map((name) => `import { ${name} } from '${importPaths.get(name)}';`);
  return [code, ...imports].join('\n');
}

function errorsIn(folder: string): Promise<string> {
  const compilerOptions = {
    noEmit: true,
    strict: true,
    skipLibCheck: true,
    module: 'nodenext',
    lib: ['esnext'],
    types: ['node'],
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  const command = [join(root, 'node_modules/typescript/bin/tsc'), '-p', folder];
  return new Promise((resolve) => {
    execFile(process.execPath, command, (error, output) =>
      resolve(output || (error?.message ?? '')),
    );
  });
}
