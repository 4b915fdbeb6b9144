/** Prints a declaration as a user of the package sees it: without bodies, private members and hidden ones. */

import type { ESTree } from 'rolldown/utils';
import { withoutExport } from './declarations.ts';
import type { Declaration, SourceModule } from './declarations.ts';

export type Kind = 'function' | 'class' | 'const' | 'interface' | 'type';

export interface Signature {
  readonly kind: Kind;
  readonly code: string;
  /** The doc comment above the declaration, with its delimiters. Empty if there is none. */
  readonly comment: string;
}

const kinds: Readonly<Partial<Record<ESTree.Node['type'], Kind>>> = {
  FunctionDeclaration: 'function',
  TSDeclareFunction: 'function',
  ClassDeclaration: 'class',
  VariableDeclaration: 'const',
  TSInterfaceDeclaration: 'interface',
  TSTypeAliasDeclaration: 'type',
};

/** One signature, or one for each overload. */
export function signaturesOf({ module, name, statements }: Declaration): readonly Signature[] {
  const overloads = statements.filter((each) => withoutExport(each).type === 'TSDeclareFunction');
  return (overloads.length > 0 ? overloads : statements).map((statement) => {
    const node = withoutExport(statement);
    const kind = kinds[node.type];
    if (kind === undefined) throw new Error(`${module.path}: cannot print ${name}.`);
    return { kind, code: codeOf(module, node), comment: commentAbove(module, statement) };
  });
}

function codeOf(module: SourceModule, node: ESTree.Node): string {
  if (node.type === 'ClassDeclaration') return classCode(module, node);
  if (node.type === 'VariableDeclaration') return constantCode(module, node);
  if (node.type === 'FunctionDeclaration') return upTo(module, node, node.body);
  if (node.type === 'TSTypeAliasDeclaration') return aliasCode(module, node);
  if (node.type !== 'TSInterfaceDeclaration') return upTo(module, node);
  const members = node.body.body.filter((member) => !isInternal(module, member));
  const lines = members.map((member) => memberCode(module, member, upTo(module, member)));
  return block(module, node, lines);
}

/** Leaves out the last part of an intersection if all its members are internal. */
function aliasCode(module: SourceModule, node: ESTree.TSTypeAliasDeclaration): string {
  const type = node.typeAnnotation;
  const last = type.type === 'TSIntersectionType' ? type.types.at(-1) : undefined;
  const isHidden =
    last?.type === 'TSTypeLiteral' && last.members.every((member) => isInternal(module, member));
  return upTo(module, node, isHidden ? last : null);
}

function classCode(module: SourceModule, node: ESTree.Class): string {
  const lines = node.body.body.flatMap((member, index, members) => {
    if (member.type !== 'MethodDefinition' && member.type !== 'PropertyDefinition') return [];
    if (!isPublic(member) || isInternal(module, member)) return [];
    const isMethod = 'kind' in member;
    if (!isMethod) {
      const value = member.typeAnnotation ? member.value : null;
      return [memberCode(module, member, upTo(module, member, value))];
    }
    const isImplementation = member.value.body !== null && isOverload(members[index - 1]);
    if (isImplementation) return [];
    return [memberCode(module, member, upTo(module, member, member.value.body))];
  });
  return block(module, node, lines);
}

/** A computed key is a private symbol, unless it is a well-known one such as `Symbol.asyncDispose`. */
function isPublic({
  key,
  computed,
  accessibility,
}: ESTree.MethodDefinition | ESTree.PropertyDefinition): boolean {
  if (key.type === 'PrivateIdentifier' || (computed && key.type === 'Identifier')) return false;
  return accessibility !== 'private' && accessibility !== 'protected';
}

function isOverload(member: ESTree.ClassElement | undefined): boolean {
  return member?.type === 'MethodDefinition' && member.value.body === null;
}

/** Shows the value of plain data, such as defaults. The value of a function or a machine is its implementation. */
function constantCode(module: SourceModule, node: ESTree.VariableDeclaration): string {
  const { id, init } = node.declarations[0] ?? {};
  const code = module.text.slice(init?.start, init?.end);
  const isData = !/\w\(|=>/.test(code.replaceAll(/Object\.freeze\(|\/\*.*?\*\/|\/\/[^\n]*/gs, ''));
  if (isData) return upTo(module, node);
  const head = upTo(module, node, init);
  return id?.typeAnnotation ? head : `${head.slice(0, -1)} = …;`;
}

/** The source of a node up to its body or value, ending in a semicolon. */
function upTo({ text }: SourceModule, node: ESTree.Node, end?: ESTree.Node | null): string {
  return `${text.slice(node.start, end?.start ?? node.end).replace(/[\s=&;]+$/, '')};`;
}

function memberCode(module: SourceModule, member: ESTree.Node, code: string): string {
  const lines = [commentAbove(module, member), code].filter((line) => line !== '');
  return lines.map((line) => `  ${line}\n`).join('');
}

function block(
  { text }: SourceModule,
  node: ESTree.Class | ESTree.TSInterfaceDeclaration,
  members: readonly string[],
): string {
  const head = text.slice(node.start, node.body.start);
  return members.length === 0 ? `${head}{}` : `${head}{\n${members.join('')}}`;
}

/** `@hidden` keeps a member in the package's types, whereas the compiler strips an `@internal` one from them. */
function isInternal(module: SourceModule, member: ESTree.Node): boolean {
  return /@internal|@hidden/.test(commentAbove(module, member));
}

/** The doc comment that ends on the line above a node. A blank line separates the first comment of a file. */
function commentAbove({ text, comments }: SourceModule, node: ESTree.Node): string {
  const last = comments.findLast(({ end, type }) => type === 'Block' && end <= node.start);
  if (last === undefined || !last.value.startsWith('*')) return '';
  const isAttached = /^\n?(?: *\/\/.*\n)* *$/.test(text.slice(last.end, node.start));
  return isAttached ? text.slice(last.start, last.end) : '';
}
