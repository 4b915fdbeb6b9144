/** Configuration that a page of docs/ shows, so that tests run the very lines that users copy. */

import { readFileSync } from 'node:fs';

/** The lines of the first block in this language, as ``` names it, with something replaced in them. */
export function linesOf(
  page: string,
  language: string,
  replaced: Readonly<Record<string, string>> = {},
): string {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  const [, lines] = new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\`$`, 'm').exec(text) ?? [];
  if (lines === undefined) throw new Error(`docs/${page} has no lines for ${language}`);
  return Object.entries(replaced).reduce((all, [from, to]) => {
    if (!all.includes(from)) throw new Error(`docs/${page} does not say ${from} for ${language}`);
    return all.replaceAll(from, to);
  }, lines);
}

/** The first code block of a page that contains `part`. */
export function blockWith(page: string, part: string): string {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  const blocks = Array.from(text.matchAll(/^```\w+\n([^]*?)^```$/gm), ([, lines = '']) => lines);
  const block = blocks.find((lines) => lines.includes(part));
  if (block === undefined) throw new Error(`docs/${page} has no code with ${part}`);
  return block;
}
