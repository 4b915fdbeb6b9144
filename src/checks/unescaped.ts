/** Decodes percent-encoded text. */

/** Decodes percent-encoded text. Returns the text unchanged if its encoding is invalid. */
export function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
