/** How the build splits the library into files. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { build } from 'rolldown';
import { expect, it } from 'vitest';

const staticImports = /^import (?:.* from )?"(\.[^"]+)"/gm;
const allImports = /(?:^import (?:.* from )?|import\()"(\.[^"]+)"/gm;

function filesOf(entry: string, imports: RegExp): string[] {
  const files = new Set([createRequire(import.meta.url).resolve(entry)]);
  for (const file of files) {
    for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(imports))
      files.add(join(dirname(file), path));
  }
  return [...files];
}

it('folkmoot/metrics loads neither XState nor a module for files', () => {
  const texts = filesOf('folkmoot/metrics', staticImports).map((file) =>
    readFileSync(file, 'utf8'),
  );
  expect(texts.join('').match(/ from "(?:xstate|node:fs)"/g)).toBeNull();
});

it('a program that imports the registry loads neither undici nor HTTP/2', () => {
  // An `import` from `node:http` would read that module's lazy exports, such as `WebSocket`.
  const program = `
    await import('folkmoot');
    await import('folkmoot/registry');
    console.log(process.moduleLoadList.join('\\n'));`;
  const loaded = execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
    encoding: 'utf8',
  });
  expect(loaded).toContain('NativeModule http\n');
  expect(loaded.match(/^NativeModule (?:http2|.*undici)$/gm)).toBeNull();
});

it('only the bundle of a program that creates a node contains the worker thread', () => {
  const others = ['consul', 'etcd', 'zookeeper', 'observer', 'rpc', 'http', 'grpc'];
  const entries = ['folkmoot', ...others.map((name) => `folkmoot/${name}`)];
  const withThread = entries.filter((entry) =>
    filesOf(entry, allImports).some((file) => basename(file) === 'one-file.js'),
  );
  expect(withThread).toEqual(['folkmoot']);
});

it('rolldown makes one file of a program that imports the main entry and creates no node', async () => {
  const entry = JSON.stringify(createRequire(import.meta.url).resolve('folkmoot'));
  const program = {
    name: 'program',
    resolveId: (id: string) => (id === 'program' ? id : null),
    load: (id: string) => (id === 'program' ? `export { FolkmootError } from ${entry};` : null),
  };
  const { output } = await build({
    input: 'program',
    platform: 'node',
    plugins: [program],
    write: false,
  });
  expect(output.map(({ fileName }) => fileName)).toEqual(['program.js']);
});
