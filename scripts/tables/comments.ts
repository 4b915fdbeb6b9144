/** Reads from the source what the comments say of the members of a type or an object. */

import { join } from 'node:path';
import type { ESTree } from 'rolldown/utils';
import { Declarations } from '../api/declarations.ts';
import { root } from './root.ts';

const declarations = new Declarations();

/**
 * The comment of each member, by its name, without line breaks.
 *
 * @param path - below `src`
 * @param name - of an interface, a union of strings, or a constant that a call makes from an object
 */
export function commentsOf(path: string, name: string): ReadonlyMap<string, string> {
  const module = declarations.moduleAt(join(root, 'src', path));
  const statement = declarations.find(module, name)?.statements[0];
  if (statement === undefined) throw new Error(`${path} has no ${name}.`);
  const comments = new Map<string, string>();
  let previousEnd = statement.start;
  for (const member of membersOf(statement)) {
    const comment = module.comments.findLast(
      ({ start, end, value }) =>
        start >= previousEnd && end <= member.start && value.startsWith('*'),
    );
    const key = 'key' in member ? member.key : member;
    const text = module.text.slice(key.start, key.end).replaceAll("'", '');
    if (comment !== undefined) comments.set(text, plain(comment.value));
    previousEnd = member.end;
  }
  return comments;
}

function membersOf(node: ESTree.Node | null | undefined): readonly ESTree.Node[] {
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- only these few kinds of nodes have members
  switch (node?.type) {
    case 'ExportNamedDeclaration':
      return membersOf(node.declaration);
    case 'TSInterfaceDeclaration':
      return node.body.body;
    case 'TSTypeAliasDeclaration':
      return membersOf(node.typeAnnotation);
    case 'TSUnionType':
      return node.types;
    case 'VariableDeclaration':
      return membersOf(node.declarations[0]?.init);
    case 'CallExpression':
      return node.arguments.flatMap(membersOf);
    case 'ObjectExpression':
      return node.properties;
    default:
      return [];
  }
}

/** What the manual says of a comment; editors show the rest too. */
export interface Description {
  /** The first sentence, without its full stop. */
  readonly summary: string;
  /** What follows `Default` in a sentence that begins so. */
  readonly initial: string;
  /** The page, with its heading, that a last `More: docs/FOLDER/PAGE.md#heading.` names. */
  readonly page: string | undefined;
}

export function describe(comments: ReadonlyMap<string, string>, name: string): Description {
  const comment = comments.get(name);
  if (comment === undefined) throw new Error(`${name} has no comment, which its table shows.`);
  const [first = '', ...others] = comment.split(/(?<=\.) (?=[A-Z`])/);
  const after = (word: string): string | undefined =>
    others.find((sentence) => sentence.startsWith(word))?.slice(word.length);
  return {
    summary: first.replace(/\.$/, ''),
    initial: after('Default')?.replace(/^:/, '').replace(/\.$/, '').trim() ?? '',
    page: after('More: docs/')?.replace(/\.$/, ''),
  };
}

function plain(comment: string): string {
  return comment
    .replaceAll(/^\s*\* ?/gm, '')
    .replaceAll(/\{@link (?<name>[^}]+)\}/g, '`$<name>`')
    .replaceAll(/\s+/g, ' ')
    .trim();
}
