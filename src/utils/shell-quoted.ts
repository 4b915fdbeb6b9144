/** Quotes a word of a command that a person copies into a shell. */

const plain = /^[\w.:/@-]+$/;
/** These characters do not survive being shown, copied and pasted. */
const invisible = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;

export function shellQuoted(text: string): string {
  if (plain.test(text)) return text;
  if (invisible.test(text)) return `$'${text.replaceAll(/./gsu, escaped)}'`;
  // A backslash stands outside the quotes too, because fish would take it as an escape inside them.
  return `'${text.replaceAll(/['\\]/g, String.raw`'\$&'`)}'`;
}

/** Writes a character for the quotes `$'…'`. */
function escaped(character: string): string {
  if (character === "'") return String.raw`\x27`;
  if (character !== '\\' && !invisible.test(character)) return character;
  return encodeURIComponent(character).replaceAll('%', String.raw`\x`);
}
