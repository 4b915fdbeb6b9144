/** The terminal that this process writes to. */

import { fromEvent } from 'rxjs';

import type { Terminal } from './commands/command-context.ts';
import { key$ } from './keyboard.ts';

/** The default size for a terminal that does not report its size. */
const unknownSize = { rows: 24, columns: 80 };

export function processTerminal(colour: boolean): Terminal {
  return {
    rows: () => process.stdout.rows || unknownSize.rows,
    columns: () => process.stdout.columns || unknownSize.columns,
    colour,
    key$: process.stdin.isTTY ? key$ : undefined,
    resized$: fromEvent(process.stdout, 'resize'),
  };
}
