/**
 * Reads and writes the `Notes` field of a Consul check. The field holds the user's text, followed by one line of JSON.
 * The JSON holds the properties that Folkmoot's checks have and Consul's checks lack.
 */

import { objectOf, jsonOrUndefined } from '../entries/entry-json.ts';

const mark = 'folkmoot:';

type Details = Readonly<Record<string, unknown>>;

export function writeNotes(text: string, details: Details): string {
  const json = JSON.stringify(details);
  if (json === '{}' && !text.includes(mark)) return text;
  return `${text}${text === '' ? '' : '\n'}${mark}${json}`;
}

export function readNotes(notes: string): { readonly text: string; readonly details: Details } {
  const end = notes.lastIndexOf('\n');
  const line = notes.slice(end + 1);
  if (!line.startsWith(mark)) return { text: notes, details: {} };
  const details = objectOf(jsonOrUndefined(line.slice(mark.length)));
  return { text: notes.slice(0, Math.max(0, end)), details };
}
