/**
 * Finds the first invalid character in a base64 string. Serf reports that position to RPC clients, so this file
 * computes it exactly as Go does.
 */

const digit = /[A-Za-z0-9+/]/;
const lineEnds: ReadonlySet<string> = new Set(['\r', '\n']);

/** The index of the first invalid character; `undefined` for valid padded base64. Line breaks are ignored. */
export function base64Fault(text: string): number | undefined {
  let digits = 0;
  for (let at = 0; at < text.length; at += 1) {
    const character = text.charAt(at);
    if (lineEnds.has(character)) continue;
    if (character === '=') return paddingFault(text, at, digits % 4);
    if (!digit.test(character)) return at;
    digits += 1;
  }
  const open = digits % 4;
  return open === 0 ? undefined : text.length - open;
}

/**
 * The index of the first invalid character in the padding, which begins at `at`. `digits` is the number of base64
 * digits in the last group.
 */
function paddingFault(text: string, at: number, digits: number): number | undefined {
  if (digits < 2) return at;
  let next = skipLineEnds(text, at + 1);
  if (digits === 2) {
    if (next === text.length) return text.length;
    if (text.charAt(next) !== '=') return next - 1;
    next = skipLineEnds(text, next + 1);
  }
  return next === text.length ? undefined : next;
}

function skipLineEnds(text: string, from: number): number {
  let at = from;
  while (at < text.length && lineEnds.has(text.charAt(at))) at += 1;
  return at;
}
