/** Reads key presses from the terminal of this process. */

import { Observable } from 'rxjs';

const interruptKey = '\u0003';
const endSignals = ['SIGTERM', 'SIGHUP'] as const;

/**
 * Emits each pressed key, including Ctrl-C. The terminal is in raw mode while there is a subscriber. SIGTERM and SIGHUP
 * are emitted as Ctrl-C, so that the terminal is restored before the process exits.
 */
export const key$ = new Observable<string>((subscriber) => {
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
