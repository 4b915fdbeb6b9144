/** Finds the types that the declarations of an import path mention, but that a user's compiler could not name. */

import { dirname, join } from 'node:path';

import type { ESTree } from 'rolldown/utils';

import { Declarations } from '../../../scripts/api/declarations.ts';
import type { Declaration, SourceModule } from '../../../scripts/api/declarations.ts';

/** Public types pick some members of these classes, and have names of their own. */
const picked = new Set(['Engine', 'Journal']);
/** These types only compute the bodies of RPC commands, which are plain objects. */
const computing = new Set(['ValueShape', 'ValueOf']);

export class BuiltDeclarations extends Declarations {
  override moduleAt(path: string): SourceModule {
    return super.moduleAt(path.replace(/(?:\.d)?\.[jt]s$/, '.d.ts'));
  }

  /** The compiler knows the exports of the entry that a program imports, and of the entries that this one loads. */
  unnameableFrom(path: string): readonly Declaration[] {
    const entry = this.moduleAt(path);
    const loaded = entry.program.body.flatMap((node) =>
      node.type === 'ImportDeclaration' && node.specifiers.length === 0 && isOwn(node.source)
        ? [this.#beside(entry, node.source)]
        : [],
    );
    const own = this.exportsOf(entry);
    const known = new Set([entry, ...loaded].flatMap((one) => [...this.exportsOf(one).values()]));
    const values = new Set(
      [...own].flatMap(([name, one]) => (this.isTypeOnly(entry, name) ? [] : [one])),
    );
    const reached = new Set(own.values());
    const unnameable = new Set<Declaration>();
    for (const one of reached) {
      for (const node of nodesOf(one.statements, values.has(one))) {
        const used = this.#mentionedBy(one.module, node);
        if (used === undefined || computing.has(used.name)) continue;
        reached.add(used);
        if (!known.has(used) && isWrittenByName(used, node)) unnameable.add(used);
      }
    }
    return [...unnameable];
  }

  #beside({ path }: SourceModule, { value }: ESTree.StringLiteral): SourceModule {
    return this.moduleAt(join(dirname(path), value));
  }

  #mentionedBy(module: SourceModule, node: ESTree.Node): Declaration | undefined {
    if (
      node.type === 'TSImportType' &&
      isOwn(node.source) &&
      node.qualifier?.type === 'Identifier'
    ) {
      return this.exportsOf(this.#beside(module, node.source)).get(node.qualifier.name);
    }
    const name =
      (node.type === 'TSTypeReference' && node.typeName) ||
      (node.type === 'TSTypeQuery' && node.exprName) ||
      (node.type === 'TSInterfaceHeritage' && node.expression) ||
      (node.type === 'ClassDeclaration' && node.superClass);
    return name && name.type === 'Identifier' ? this.find(module, name.name) : undefined;
  }
}

function isOwn({ value }: ESTree.StringLiteral): boolean {
  return value.startsWith('.');
}

/** The compiler needs no name for a base type, or for the type of a value. It writes a module's private alias out. */
function isWrittenByName({ name, statements }: Declaration, mention: ESTree.Node): boolean {
  const isReference = mention.type === 'TSTypeReference' || mention.type === 'TSImportType';
  return isReference && !picked.has(name) && statements[0]?.type !== 'TSTypeAliasDeclaration';
}

/** All nodes of a syntax tree. Users cannot call the constructor of a class that is exported only as a type. */
function* nodesOf(tree: unknown, hasConstructor: boolean): Generator<ESTree.Node> {
  if (typeof tree !== 'object' || tree === null) return;
  const node = tree as ESTree.Node;
  if (node.type === 'MethodDefinition' && node.kind === 'constructor' && !hasConstructor) return;
  if (node.type === 'TSIndexedAccessType' && isKind(node.indexType)) return;
  yield node;
  for (const child of Object.values(tree)) yield* nodesOf(child, hasConstructor);
}

/** A type such as `Fact['kind']` is a union of strings. */
function isKind(index: ESTree.TSType): boolean {
  return (
    index.type === 'TSLiteralType' && 'value' in index.literal && index.literal.value === 'kind'
  );
}
