/** Parses JSON as people write it: with comments, trailing commas and any kind of whitespace. */

import stripJsonComments from 'strip-json-comments';

import { errorMessage } from '../../utils/error-message.ts';
import { TextFault } from './read-text.ts';

/**
 * Parses JSON. With `mayHaveMore`, ignores everything after the first value, as Go's decoder does.
 *
 * @throws TextFault with the line number and the reason. The error never quotes the text, which may contain secrets.
 */
export function parseJson(text: string, { mayHaveMore = false } = {}): unknown {
  try {
    assertShallow(text);
    return JSON.parse(text);
  } catch {
    const plain = text.length > lenientLengthMax ? text : strictJson(text);
    assertShallow(plain);
    return parsePlain(plain, mayHaveMore);
  }
}

/** Whether a text has nothing but whitespace and comments. */
export function isEmptyJson(text: string): boolean {
  return !/^\s*[^\s/]/.test(text) && strictJson(text).trim() === '';
}

/** Describes what {@link parseJson} leaves out of a text that it accepts: repeated keys, and text after the value. */
export function droppedFromJson(text: string): readonly string[] {
  const plain = strictJson(text);
  const dropped: string[] = [];
  /** The keys of each open object or array. */
  const open: Set<string>[] = [];
  let isOver = false;
  for (const { 0: token, 1: quoted = '', 2: colon, index } of plain.matchAll(tokens)) {
    if (isOver || dropped.length === droppedMax) {
      const line = lineAt(plain, index);
      if (isOver)
        dropped.push(`the text after the first JSON value, from line ${line} on, is ignored`);
      break;
    }
    if (token === '{' || token === '[') open.push(new Set());
    else if (token === '}' || token === ']') open.pop();
    else if (colon !== undefined) {
      const key = JSON.parse(quoted) as string;
      if (open.at(-1)?.has(key) === true) {
        dropped.push(
          `the key ${quoted} is repeated in line ${lineAt(plain, index)}, and only its last value counts`,
        );
      }
      open.at(-1)?.add(key);
    }
    isOver = open.length === 0;
  }
  return dropped;
}

/** Matches a string with the colon after it, if any, or a bracket, or a run of other characters. */
const tokens = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|[{}[\]"]|[^\s"{}[\]]+/gs;

/** Maximum number of repeated keys that are reported for one text. */
const droppedMax = 10;

/** Maximum length of a JSON text in which comments are allowed. Removing comments uses a lot of memory. */
const lenientLengthMax = 4 * 1024 * 1024;

/** Replaces comments, trailing commas and non-JSON whitespace with spaces. Error positions stay the same. */
function strictJson(text: string): string {
  return stripJsonComments(text, { trailingCommas: true }).replace(textOrBlank, blanked);
}

/** Maximum nesting of arrays and objects. Code that walks a deeper value could overflow the stack. */
export const jsonDepthMax = 64;

/** Throws if the first JSON value in `text` is nested too deeply. */
function assertShallow(text: string): void {
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at += 1) {
    const character = text[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += character === '\\' ? 1 : 0;
    else if (character === '[' || character === '{') depth += 1;
    else if ((character === ']' || character === '}') && --depth === 0) return;
    if (depth > jsonDepthMax) {
      throw new TextFault(
        `it is nested more than ${jsonDepthMax} deep in line ${lineAt(text, at)}`,
      );
    }
  }
}

/** Matches whitespace that JSON forbids, such as a no-break space. Also matches quoted strings, to skip over them. */
const textOrBlank = /"[^"\\]*(?:\\.[^"\\]*)*"?|[^\S\t\n\r ]/gs;

function blanked(found: string): string {
  return found.startsWith('"') ? found : ' ';
}

function parsePlain(text: string, mayHaveMore: boolean): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    const message = errorMessage(cause);
    const end = /after JSON at position (?<at>\d+)/.exec(message)?.groups?.['at'];
    // Parse again without the text that follows the first value.
    if (mayHaveMore && end !== undefined) return JSON.parse(text.slice(0, Number(end)));
    throw faultOf(message, text);
  }
}

/** Rewords the parser's error: removes quoted input, and gives a line number instead of a position. */
function faultOf(message: string, text: string): TextFault {
  if (text.trim() === '') return new TextFault('it is empty');
  const reason = message
    .replace(/, (?:\.\.\.)?".*/s, '')
    .replace(/(?: in JSON)? at position .*/s, '');
  const at = positionOf(message, text);
  return new TextFault(at === undefined ? reason : `${reason} in line ${lineAt(text, at)}`);
}

/** Finds the position of a syntax error. V8's message gives either the position or the text around the error. */
function positionOf(message: string, text: string): number | undefined {
  const position = /at position (?<at>\d+)/.exec(message)?.groups?.['at'];
  if (position !== undefined) return Number(position);
  const { before, around = '' } =
    /, (?<before>\.\.\.)?"(?<around>.*)"(?:\.\.\.)? is not valid JSON$/s.exec(message)?.groups ??
    {};
  const start = around === '' ? -1 : text.indexOf(around);
  if (start === -1) return undefined;
  if (before !== undefined) return start + 10;
  const token = /^Unexpected token '(?<token>.)'/su.exec(message)?.groups?.['token'] ?? '';
  return start + Math.max(0, around.indexOf(token));
}

function lineAt(text: string, position: number): number {
  return text.slice(0, position).split('\n').length;
}
