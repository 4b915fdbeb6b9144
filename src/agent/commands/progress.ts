/** Shows a spinner on a terminal during a slow operation. */

import { styleText } from 'node:util';

import type { CommandContext } from './command-context.ts';

const frames = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'];
const frameMs = 90;
const eraseLine = '\r\u001b[2K';

export interface Progress extends Disposable {
  /** Changes the text beside the spinner. */
  say(text: string): void;
  /** Erases the spinner, then prints `text` as the command's output. */
  print(text: string | Uint8Array): void;
}

/** Starts a spinner, which runs until it is disposed. Without a terminal, nothing is shown. */
export function showProgress(context: CommandContext, text: string): Progress {
  if (!context.isErrTerminal) {
    return { say: () => undefined, print: context.out, [Symbol.dispose]: () => undefined };
  }
  let label = text;
  let frame = 0;
  const draw = (): void => {
    const spinner = styleText('cyan', frames[frame % frames.length] ?? '', {
      validateStream: false,
    });
    const colour = context.terminal?.colour ?? false;
    context.err(`${eraseLine}${colour ? spinner : '-'} ${label}`);
    frame += 1;
  };
  draw();
  const timer = setInterval(draw, frameMs);
  timer.unref();
  return {
    say: (next) => {
      label = next;
    },
    print: (result) => {
      context.err(eraseLine);
      context.out(result);
    },
    [Symbol.dispose]: () => {
      clearInterval(timer);
      context.err(eraseLine);
    },
  };
}
