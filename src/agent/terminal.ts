/** The terminal of this process: its size and its keys. */

import { fromEvent, Observable } from 'rxjs';

import type { Terminal } from './commands/command-context.ts';

/** The default size for a terminal that does not report its size. */
const unknownSize = { rows: 24, columns: 80 };

const interruptKey = '\u0003';
const endSignals = ['SIGTERM', 'SIGHUP'] as const;

/**
 * Emits each pressed key, including Ctrl-C. The terminal is in raw mode while there is a subscriber. SIGTERM and SIGHUP
 * are emitted as Ctrl-C, so that the terminal is restored before the process exits.
 */
const key$ = new Observable<string>((subscriber) => {
  const { stdin } = process;
  const typed = (keys: Buffer): void => {
    for (const key of keys.toString()) subscriber.next(key);
  };
  const ended = (): void => subscriber.next(interruptKey);
  stdin.setRawMode(true);
  stdin.on('data', typed);
  for (const signal of endSignals) process.on(signal, ended);
  return () => {
    for (const signal of endSignals) process.off(signal, ended);
    stdin.off('data', typed);
    stdin.setRawMode(false);
    // Pause stdin, because reading from it would keep the process alive.
    stdin.pause();
  };
});

export function processTerminal(colour: boolean): Terminal {
  return {
    rows: () => process.stdout.rows || unknownSize.rows,
    columns: () => process.stdout.columns || unknownSize.columns,
    colour,
    key$: process.stdin.isTTY ? key$ : undefined,
    resized$: fromEvent(process.stdout, 'resize'),
  };
}
