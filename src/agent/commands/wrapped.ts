/** Wraps or truncates text to a given width, counted in characters. */

import type { Terminal } from './command-context.ts';

const ellipsis = '…';
const paragraphColumns = 80;
const betweenNumberAndUnit = String.raw`(?<=\d) (?:ms|s|min|h|d)\b`;

/** Cuts a text that is too long, and ends it with an ellipsis. */
export function clipped(text: string, width: number): string {
  if (text.length <= width) return text;
  const characters = Array.from(text);
  if (characters.length <= width) return text;
  return `${characters.slice(0, Math.max(0, width - 1)).join('')}${ellipsis}`;
}

/** Breaks a text into lines at spaces. Text that does not fit into `linesMax` lines is dropped. */
export function wrapped(text: string, width: number, linesMax: number): readonly string[] {
  const lines: string[] = [];
  let rest = text;
  while (lines.length < linesMax - 1 && rest.length > width) {
    const end = rest.lastIndexOf(' ', width);
    // A word that is longer than a line cannot be wrapped, so it is cut.
    if (end <= 0) break;
    lines.push(rest.slice(0, end).trimEnd());
    rest = rest.slice(end + 1);
  }
  return [...lines, clipped(rest, width)];
}

/** Breaks a text into lines, at spaces where it can. Unlike {@link wrapped}, it drops nothing. */
export function folded(text: string, width: number): readonly string[] {
  const most = Math.max(1, Math.min(width, text.length));
  const line = new RegExp(`.{1,${most}}(?!${betweenNumberAndUnit})(?: +|$)|.{${most}}`, 'gu');
  return Array.from(text.matchAll(line), ([part]) => part.trimEnd());
}

/** Wraps a line of prose for a terminal, and indents its further lines. A pipe gets the line as it is. */
export function paragraph(line: string, indent: number, terminal: Terminal | undefined): string {
  if (terminal === undefined) return line;
  return hanging(line, indent, Math.min(paragraphColumns, terminal.columns()));
}

/** Wraps a line without dropping anything, and indents its further lines. */
export function hanging(line: string, indent: number, width: number): string {
  const margin = ' '.repeat(indent < width / 2 ? indent : 2);
  const [first = ''] = folded(line, width);
  const rest = folded(line.slice(first.length).trimStart(), width - margin.length);
  return [first, ...rest].join(`\n${margin}`);
}
