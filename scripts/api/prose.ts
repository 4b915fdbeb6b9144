/** Turns a doc comment into Markdown. */

/** Each tag, such as `@throws`, starts a paragraph. A path to a page of the manual becomes a link. */
export function proseOf(comment: string): string {
  const text = comment.replaceAll(/^\/\*\*|\*\/$/g, '').replaceAll(/^ *\* ?/gm, '');
  // Every second part is a code block, which stays as it is.
  return text
    .split(/(^```.*?^```$)/ms)
    .flatMap((part, index) => (index % 2 === 1 ? [part] : paragraphsOf(part)))
    .join('\n\n');
}

export function firstSentenceOf(comment: string): string {
  const [paragraph = ''] = proseOf(comment).split('\n', 1);
  return paragraph.replace(/(?<=\.) [A-Z`].*/, '');
}

function paragraphsOf(text: string): readonly string[] {
  return text
    .replaceAll(/\{@link\s+(?<name>[^}]+)\}/g, '`$<name>`')
    .replaceAll(/(?<!\S)@param (?<name>\w+)(?: -)?/g, '\n\n**Parameter** `$<name>`:')
    .replaceAll(/(?<!\S)@(?<tag>[a-z]+)(?!\S)/g, (_, tag: string) => `\n\n**${capitalised(tag)}**`)
    .replaceAll(/\bdocs\/(?<page>[\w/-]+\.md(?:#[\w-]+)?)/g, '[$<page>](../$<page>)')
    .split(/\n\s*\n/)
    .map((paragraph) => paragraph.trim().replaceAll(/\s*\n(?!- )\s*/g, ' '))
    .filter((paragraph) => paragraph !== '');
}

function capitalised(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
