/** Warns of a call that cannot do what was meant, but that must not throw, because earlier releases let it pass. */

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

/** Warns if a function that returns an observable was given a callback. */
export function warnOfCallback(call: string, args: ArrayLike<unknown>): void {
  if (Array.from(args).some((arg) => typeof arg === 'function')) {
    warnOfUsage(`${call} ignores a callback. Write ${call}(...).subscribe(callback).`);
  }
}
