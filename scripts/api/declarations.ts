/**
 * Finds the declaration behind an exported name, by following imports and re-exports through `src`.
 * TypeDoc does not run with TypeScript 7, so this uses the parser of the bundler.
 */

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseSync } from 'rolldown/utils';
import type { ESTree, ParseResult } from 'rolldown/utils';

export interface SourceModule {
  readonly path: string;
  readonly text: string;
  readonly program: ESTree.Program;
  readonly comments: ParseResult['comments'];
}

export interface Declaration {
  readonly module: SourceModule;
  readonly name: string;
  /** The statements that declare the name. An overloaded function has several. */
  readonly statements: readonly ESTree.Node[];
}

export class Declarations {
  readonly #modules = new Map<string, SourceModule>();
  readonly #found = new Map<string, Declaration>();

  moduleAt(path: string): SourceModule {
    const known = this.#modules.get(path);
    if (known !== undefined) return known;
    const text = readFileSync(path, 'utf8');
    const { program, comments } = parseSync(path, text);
    const module = { path, text, program, comments };
    this.#modules.set(path, module);
    return module;
  }

  /** The declaration of each name that a module exports. */
  exportsOf(module: SourceModule): ReadonlyMap<string, Declaration> {
    const names = module.program.body.flatMap((statement) => {
      if (statement.type === 'ExportAllDeclaration') {
        throw new Error(`${module.path} has \`export *\`. Name each export.`);
      }
      if (statement.type !== 'ExportNamedDeclaration') return [];
      const declared = declaredName(statement);
      if (declared !== undefined) return [declared];
      return statement.specifiers.map(({ exported }) => nameOf(exported));
    });
    return new Map(
      names.map((name) => {
        const declaration = this.#exported(module, name);
        if (declaration === undefined) throw new Error(`${module.path}: cannot find ${name}.`);
        return [name, declaration];
      }),
    );
  }

  /** Whether a module exports a name with `export type`, so that users cannot get its value. */
  isTypeOnly(module: SourceModule, name: string): boolean {
    return module.program.body.some(
      (statement) =>
        statement.type === 'ExportNamedDeclaration' &&
        statement.specifiers.some(
          ({ exported, exportKind }) =>
            nameOf(exported) === name && [statement.exportKind, exportKind].includes('type'),
        ),
    );
  }

  /** What a name means inside a module. Returns `undefined` for globals and for names from other packages. */
  find(module: SourceModule, name: string): Declaration | undefined {
    const statements = module.program.body.filter((each) => declaredName(each) === name);
    if (statements.length > 0) {
      // One object for each declaration, so that callers can use it as a key.
      const key = `${module.path} ${name}`;
      if (!this.#found.has(key)) this.#found.set(key, { module, name, statements });
      return this.#found.get(key);
    }
    for (const statement of module.program.body) {
      if (statement.type !== 'ImportDeclaration') continue;
      const specifier = statement.specifiers.find(({ local }) => local.name === name);
      if (specifier?.type !== 'ImportSpecifier') continue;
      return this.#imported(module, statement.source.value, nameOf(specifier.imported));
    }
    return undefined;
  }

  #exported(module: SourceModule, name: string): Declaration | undefined {
    for (const statement of module.program.body) {
      if (statement.type !== 'ExportNamedDeclaration') continue;
      const specifier = statement.specifiers.find(({ exported }) => nameOf(exported) === name);
      if (specifier === undefined) continue;
      const local = nameOf(specifier.local);
      if (statement.source === null) return this.find(module, local);
      return this.#imported(module, statement.source.value, local);
    }
    return this.find(module, name);
  }

  #imported(module: SourceModule, from: string, name: string): Declaration | undefined {
    if (!from.startsWith('.')) return undefined;
    return this.#exported(this.moduleAt(join(dirname(module.path), from)), name);
  }
}

/** The declaration in a statement, without the `export` before it. */
export function withoutExport(statement: ESTree.Node): ESTree.Node {
  return statement.type === 'ExportNamedDeclaration'
    ? (statement.declaration ?? statement)
    : statement;
}

function declaredName(statement: ESTree.Node): string | undefined {
  const node = withoutExport(statement);
  const named = node.type === 'VariableDeclaration' ? node.declarations[0] : node;
  const id = named !== undefined && 'id' in named ? named.id : undefined;
  return id?.type === 'Identifier' ? id.name : undefined;
}

function nameOf(name: ESTree.ModuleExportName): string {
  return name.type === 'Identifier' ? name.name : name.value;
}
