/** Makes text from the network safe for a terminal: a name may contain control sequences or line breaks. */

import { stripVTControlCharacters } from 'node:util';

import type { Terminal } from './command-context.ts';

/** Control characters, and those that reverse the direction of what follows, also of the next column. */
// oxlint-disable-next-line no-control-regex -- They are what is looked for.
const disturbing = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** The text without them. */
export function printable(text: string): string {
  return stripVTControlCharacters(text).replaceAll(disturbing, '?');
}

/** The same for a text of several lines, which keeps its line breaks and tabs. */
export function printableLines(text: string): string {
  return text.replaceAll(/[^\n\t]+/g, printable);
}

/** The disturbing characters that `JSON.stringify` leaves as they are. */
const leftInJson = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** Writes them as JSON's escapes. No output for a terminal has one of them on purpose. */
export function escapedAsJson(text: string): string {
  return text.replaceAll(
    leftInJson,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** The text as it is for a file or a program, and {@link printable} for a terminal. */
export function shownOn(terminal: Terminal | undefined, text: string): string {
  return terminal === undefined ? text : printable(text);
}
