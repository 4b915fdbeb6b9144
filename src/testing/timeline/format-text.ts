/** Makes a server's text and data fit for one line of a terminal. */

import { Buffer, isUtf8 } from 'node:buffer';

import { escaped } from '../../options/option-error.ts';
import { hideSecrets } from './secrets.ts';

/** Maximum number of characters that a timeline keeps of a log line or a message. */
export const timelineCharactersMax = 200;

/** A long text keeps its end too, because a list that grows differs there. */
const endCharacters = 60;

/** How many bytes of one message are shown in hex. */
const hexBytes = 32;

/** Stands where a part of a text is left out. */
export const ellipsis = '…';

// oxlint-disable-next-line no-control-regex -- It is what is looked for.
const colours = /\u001B\[[\d;]*m/g;
/** The control characters that no text protocol uses. */
const control = /[^\P{Cc}\t\r\n]/u;
/** A shorter row of printable bytes in binary data is likely to be a number. */
const embeddedText = /([ -~]{6,})/;

export function formatText(text: string): string {
  // The copy lets go of a long text, which a slice would keep in memory.
  const short = Buffer.from(clipped(hideSecrets(text.replaceAll(colours, '')))).toString();
  return escaped(short.replaceAll('\r', String.raw`\r`).replaceAll('\n', String.raw`\n`));
}

/** Shows text as it is, and binary data in hex, such as `<01 00 2a>`. */
export function formatData(data: Uint8Array): string {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  const text = isUtf8(bytes) ? bytes.toString() : undefined;
  if (text === undefined || control.test(text)) return formatBinary(bytes);
  // Bytes such as 0x0a alone would look like nothing.
  if (text.trim() === '') return formatBinary(bytes);
  // A header is known by its line break.
  return formatText(hideSecrets(text).replace(/\r?\n\r?\n$|\r?\n$/, ''));
}

/** Joins the parts that are not empty. */
export function spaced(...parts: readonly (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined && part !== '').join(' ');
}

function clipped(text: string): string {
  if (text.length <= timelineCharactersMax) return text;
  const start = text.slice(0, timelineCharactersMax - endCharacters);
  const left = text.length - timelineCharactersMax;
  return `${start}${ellipsis}(${left} more)${ellipsis}${text.slice(-endCharacters)}`;
}

/** Text within the data stays text, as in a frame that has a length and then JSON. */
function formatBinary(bytes: Buffer): string {
  const parts: string[] = [];
  let hexLeft = hexBytes;
  let shownBytes = 0;
  const whole = hideSecrets(bytes.toString('latin1'));
  for (const part of whole.slice(0, timelineCharactersMax).split(embeddedText)) {
    if (embeddedText.test(part)) {
      parts.push(part);
      shownBytes += part.length;
      continue;
    }
    const start = Buffer.from(part.slice(0, hexLeft), 'latin1');
    if (start.length > 0) parts.push(hexOf(start));
    hexLeft -= start.length;
    shownBytes += start.length;
    if (start.length < part.length) break;
  }
  if (shownBytes < whole.length) parts.push(`${ellipsis}(${bytes.length} B in all)`);
  return parts.join(' ');
}

function hexOf(bytes: Buffer): string {
  return `<${Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')}>`;
}
