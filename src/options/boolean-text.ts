/** Reads the booleans of URLs, environment variables and flags. */

/**
 * Reads the spellings of Go's tools and of YAML, in any letter case. Returns `undefined` for any other text. The caller
 * must not let such a text turn off a protection such as TLS.
 */
export function booleanOf(text: string): boolean | undefined {
  const word = text.trim();
  if (/^(?:1|t|true|y|yes|on)$/i.test(word)) return true;
  return /^(?:0|f|false|n|no|off)$/i.test(word) ? false : undefined;
}
