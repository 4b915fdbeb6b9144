/** Draws on the whole screen of a terminal, and restores the screen afterwards. */

import type { Terminal } from './command-context.ts';

// Switches to the alternate screen, hides the cursor and disables line wrapping. `leaveScreen` undoes this.
export const enterScreen = '\u001b[?1049h\u001b[?25l\u001b[?7l';
export const leaveScreen = '\u001b[?7h\u001b[?25h\u001b[?1049l';
const home = '\u001b[H';
const eraseRight = '\u001b[K';
const eraseBelow = '\u001b[J';

/** Returns the terminal output that replaces the screen's contents with `text`. Omits lines that do not fit. */
export function screen(text: string, { rows }: Terminal): string {
  const lines = text.split('\n');
  const fitting = Math.max(1, rows() - 1);
  const hidden = lines.length - fitting;
  const shown = hidden > 0 ? [...lines.slice(0, fitting - 1), `... and ${hidden + 1} more`] : lines;
  // Erase each line before writing it. Erasing afterwards would remove the last character of a full-width line.
  return home + shown.map((line) => `${eraseRight}${line}\n`).join('') + eraseBelow;
}
