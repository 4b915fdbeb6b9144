/** Wraps or truncates text to a given width, counted in characters. */

const ellipsis = '…';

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
  const line = new RegExp(`.{1,${most}}(?: +|$)|.{${most}}`, 'gu');
  return Array.from(text.matchAll(line), ([part]) => part.trimEnd());
}
