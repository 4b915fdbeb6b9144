/**
 * The source uses only what every Node.js in `engines` has. The compiler knows the API of 20.19. But Node.js 21.0 came
 * out just after 20.8, so it may lack what 20 got later, and so may the early releases of 22.
 */
// @module-tag io
// @module-tag long

import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

import type { Node } from 'typescript/unstable/ast';
import {
  isBindingElement,
  isIdentifier,
  isObjectLiteralExpression,
} from 'typescript/unstable/ast/is';
import { API, SymbolFlags } from 'typescript/unstable/sync';
import type { Checker, Symbol as Declared } from 'typescript/unstable/sync';
import { afterAll, expect, it } from 'vitest';

import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { root, typeScriptFiles } from './tree.ts';

const folder = folderUntil(afterAll);

/** Matches the tag `@since` of an API that is later than 20.8, and was not backported to that release. */
const late = /^(?!.*v20\.[0-8]\.).*v(?:20\.|21\.[1-9]|2[2-9]\.)/;

/** Late APIs that have no such tag in `@types/node`. */
const untagged = ['ImportMeta.dirname', 'ImportMeta.filename', 'LookupOptions.order'];

it('the source uses no API that an allowed version of Node.js lacks', () => {
  // The command's entry point installs a fallback for `styleText`.
  const uses = lateApisIn(root, 'tsconfig.build.json').filter(
    (use) => !/^src\/agent\/.*: styleText$/.test(use),
  );
  expect(uses).toEqual([
    // It has a fallback.
    'src/wire/crc32.ts: crc32',
    // Without it, the thread starts from its text, as in a bundle.
    'src/workers/thread-code.ts: dirname',
  ]);
}, 120_000);

it('a late API is found, however a program names it', () => {
  const program = `
    import { hash as digest, createHash } from 'node:crypto';
    import { lookup } from 'node:dns/promises';
    import { createSecureContext } from 'node:tls';
    const other = process;
    other.getBuiltinModule('node:os');
    const { crc32 } = await import('node:zlib');
    createSecureContext({ allowPartialTrustChain: true });
    lookup(import.meta.filename, { order: 'verbatim' });
    JSON.parse('1');`;
  const compilerOptions = { typeRoots: [join(root, 'node_modules/@types')] };
  const config = { extends: join(root, 'tsconfig.base.json'), compilerOptions };
  writeFileSync(join(folder, 'a.mts'), program);
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config));
  const names = [
    'hash',
    'getBuiltinModule',
    'crc32',
    'allowPartialTrustChain',
    'filename',
    'order',
  ];
  expect(lateApisIn(folder, 'tsconfig.json')).toEqual(names.map((name) => `a.mts: ${name}`).sort());
}, 120_000);

function lateApisIn(cwd: string, config: string): readonly string[] {
  const words = wordsOfLateDeclarations();
  const api = new API({ cwd });
  try {
    const [project] = api.updateSnapshot({ openProjects: [join(cwd, config)] }).getProjects();
    const { rootFiles, program, checker } = project!;
    const found = new Set<string>();
    for (const path of rootFiles) {
      const visit = (node: Node): void => {
        if (isIdentifier(node) && words.has(node.text)) {
          const symbol = symbolOf(node, node.text, checker);
          if (symbol && isLate(symbol, checker))
            found.add(`${relative(cwd, path)}: ${symbol.name}`);
        }
        node.forEachChild(visit);
      };
      visit(program.getSourceFile(path)!);
    }
    return [...found].sort();
  } finally {
    api.close();
  }
}

/** Each question to the compiler is a round trip to its process, so only these words are looked up. */
function wordsOfLateDeclarations(): ReadonlySet<string> {
  const heads = typeScriptFiles('node_modules/@types/node')
    .flatMap(({ text }) => [...text.matchAll(/@since (.*?)(?:\n[^]*?)?\*\/([\w\s]*)/g)])
    .flatMap(([, since = '', head = '']) => (late.test(since) ? [head] : []));
  return new Set([...heads, ...untagged].join(' ').split(/\W+/));
}

function symbolOf(node: Node, name: string, checker: Checker): Declared | undefined {
  const outer = node.parent.parent;
  // An option and a destructured property are declared in the type of their object.
  const object = isBindingElement(node.parent)
    ? checker.getTypeAtLocation(outer)
    : isObjectLiteralExpression(outer) && checker.getContextualType(outer);
  const property = object && checker.getPropertyOfType(checker.getNonNullableType(object)!, name);
  const symbol = property || checker.getSymbolAtLocation(node);
  return symbol && symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

function isLate(symbol: Declared, checker: Checker): boolean {
  if (!symbol.declarations.some(({ path }) => path.includes('/@types/node/'))) return false;
  return (
    untagged.includes(`${symbol.getParent()?.name}.${symbol.name}`) ||
    symbol.getJsDocTags(checker).some(({ name, text = '' }) => name === 'since' && late.test(text))
  );
}
