/** Tells the user of something that does not fail a run, but that explains why it may differ from a real one. */

const said = new Set<string>();

/** Emits a process warning, once for each text. The caller must bound the number of different texts. */
export function warnOnce(text: string): void {
  if (said.has(text)) return;
  said.add(text);
  process.emitWarning(text, { type: 'FolkmootWarning', code: 'FOLKMOOT_SIMULATOR' });
}
