/** Makes text from the network safe for a terminal. Such text might contain escape sequences or line breaks. */

import { stripVTControlCharacters } from 'node:util';

import type { Terminal } from './command-context.ts';

/** Control characters, and the characters that change the direction of text. */
// oxlint-disable-next-line no-control-regex -- They are what is looked for.
const disturbing = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** Removes escape sequences, and replaces unsafe characters with `?`. */
export function printable(text: string): string {
  return stripVTControlCharacters(text).replaceAll(disturbing, '?');
}

/** Like {@link printable}, but keeps line breaks and tabs. */
export function printableLines(text: string): string {
  return text.replaceAll(/[^\n\t]+/g, printable);
}

/** The unsafe characters that `JSON.stringify` does not escape. */
const leftInJson = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** Replaces each character of {@link leftInJson} with `\uXXXX`. Keeps ASCII newlines and terminal colour codes. */
export function escapedAsJson(text: string): string {
  return text.replaceAll(leftInJson, unicodeEscape);
}

export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Applies {@link printable} to the text if the output goes to a terminal. */
export function printableOn(terminal: Terminal | undefined, text: string): string {
  return terminal === undefined ? text : printable(text);
}
