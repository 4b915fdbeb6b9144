/** Reads from the source what the comments say of the members of a type or an object. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './root.ts';

/**
 * The comment of each member, by its name, without line breaks.
 *
 * @param path - below `src`
 * @param head - how the declaration begins, such as `interface NodeOptions`
 */
export function commentsOf(path: string, head: string): ReadonlyMap<string, string> {
  const text = readFileSync(join(root, 'src', path), 'utf8');
  const start = text.search(new RegExp(String.raw`^(?:export )?${head}\b`, 'm'));
  if (start === -1) throw new Error(`${path} has no ${head}.`);
  // A union ends with a blank line, what has braces with the closing one.
  const declaration = text.slice(start).split(/^\}|(?<=;)\n\n/m, 1)[0] ?? '';
  const member = /\/\*\*(?<comment>(?:(?!\*\/).)*)\*\/\s*(?:\| '|readonly )?(?<name>[\w-]+)/gs;
  return new Map(
    [...declaration.matchAll(member)].map(({ groups }) => [
      groups?.['name'] ?? '',
      plain(groups?.['comment'] ?? ''),
    ]),
  );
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
