/** Warns of a use that works, but is probably not what was meant. */

/** This folder is compiled without the types of Node.js. */
interface Host {
  readonly process?: { emitWarning(text: string, options: { readonly code: string }): void };
}

const said = new Set<string>();

/** Emits a process warning, once for each text. Keep the user's values out of `text`, so that the set stays small. */
export function warnOfUsage(text: string): void {
  if (said.has(text)) return;
  said.add(text);
  // oxlint-disable-next-line no-restricted-globals -- only the checks of a user's arguments get here, never the engine
  (globalThis as Host).process?.emitWarning(text, { code: 'FOLKMOOT_USAGE' });
}
