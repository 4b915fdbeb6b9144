/** A subcommand of ours that runs in this process: what it has written so far, and its end. */

import type { Terminal } from '../../src/agent/commands/command-context.ts';
import { runProgram } from '../../src/agent/program.ts';
import { connectRpc } from '../../src/ports/rpc/index.ts';
import { noHost } from '../unit/agent/commands/cli.ts';

export class RunningSubcommand {
  out = '';
  err = '';
  readonly #interrupted = new AbortController();
  readonly #exitCode: Promise<number>;

  constructor(
    args: readonly string[],
    environment: Readonly<Record<string, string>>,
    terminal?: Terminal,
  ) {
    this.#exitCode = runProgram(args, {
      ...noHost,
      out: (text) => {
        this.out += String(text);
      },
      err: (text) => {
        this.err += text;
      },
      environment,
      terminal,
      interrupts: () => this.#interrupted.signal,
      connect: connectRpc,
    });
  }

  /** As Ctrl-C does. */
  interrupt(): void {
    this.#interrupted.abort();
  }

  async end(): Promise<{ readonly exitCode: number; readonly out: string; readonly err: string }> {
    const exitCode = await this.#exitCode;
    const { out, err } = this;
    return { exitCode, out, err };
  }
}
