/** Reads modules with a parser: what their code is, and which other files it names. */

import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';

import { Visitor, parseSync } from 'rolldown/utils';
import type { ESTree } from 'rolldown/utils';

type Program = ReturnType<typeof parseSync>['program'];

export function isModule(file: string): boolean {
  return ['.ts', '.mts', '.js', '.mjs', '.cjs'].includes(extname(file));
}

/** The file at `path`, or all files in that folder. */
export function filesAt(root: string, path: string): string[] {
  if (!statSync(join(root, path)).isDirectory()) return [path];
  return readdirSync(join(root, path)).flatMap((name) => filesAt(root, join(path, name)));
}

/** A text that is equal for two modules if they differ only in comments, layout and the titles of tests. */
export function codeOf(root: string, file: string): string {
  const program = programOf(root, file);
  const titles = titlesOf(program);
  return JSON.stringify(program, (key, value) => {
    if (key === 'start' || key === 'end' || titles.has(value)) return undefined;
    return typeof value === 'bigint' ? `${value}` : value;
  });
}

/**
 * The files and folders whose paths stand in a module's strings. This covers its imports, and the programs, pages
 * and fixtures that it opens.
 */
export function pathsNamedBy(root: string, file: string): string[] {
  const starts = [dirname(file), '.', 'docs'];
  // The folders above the module are only the starts of other paths too.
  const isStart = (path: string): boolean => starts.includes(path) || file.startsWith(`${path}/`);
  return (
    stringsOf(programOf(root, file))
      .flatMap((text) => starts.map((start) => join(start, text, '.')))
      .filter((path) => !path.startsWith('..') && existsSync(join(root, path)))
      // The compiler reads the whole folder of a project.
      .map((path) => (basename(path) === 'tsconfig.json' ? dirname(path) : path))
      .filter((path) => !isStart(path))
  );
}

function titlesOf(program: Program): Set<ESTree.Argument> {
  const titles = new Set<ESTree.Argument>();
  new Visitor({
    CallExpression({ callee, arguments: [first, second] }) {
      // A modifier such as `it.skipIf(true)` has only one argument, which is no title.
      if (second === undefined || !declaresTests(callee)) return;
      if (first?.type === 'Literal' || first?.type === 'TemplateLiteral') titles.add(first);
    },
  }).visit(program);
  return titles;
}

/** True for `it`, `describe.concurrent`, `test.each(rows)` and the like. */
function declaresTests(callee: ESTree.Expression): boolean {
  if (callee.type === 'MemberExpression') return declaresTests(callee.object);
  if (callee.type === 'CallExpression') return declaresTests(callee.callee);
  return callee.type === 'Identifier' && ['describe', 'it', 'test'].includes(callee.name);
}

function stringsOf(program: Program): string[] {
  const strings = new Set<string>();
  new Visitor({
    Literal({ value }) {
      if (typeof value === 'string') strings.add(value);
    },
    // A path such as `examples/${name}.mjs` can name anything in its folder.
    TemplateElement({ value: { raw }, tail }) {
      strings.add(tail ? raw : raw.slice(0, raw.lastIndexOf('/') + 1));
    },
  }).visit(program);
  return [...strings];
}

/** Leaves out the imports of types, which load nothing. */
function programOf(root: string, file: string): Program {
  const { program } = parseSync(file, readFileSync(join(root, file), 'utf8'));
  const body = program.body.filter(
    (node) => node.type !== 'ImportDeclaration' || node.importKind !== 'type',
  );
  return { ...program, body };
}
