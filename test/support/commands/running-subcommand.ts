/** A subcommand that runs in this process: what it has written so far, and its end. */

import type { Terminal } from '../../../src/agent/commands/command-context.ts';
import { loadSubcommands } from '../../../src/agent/commands/subcommands.ts';
import { runProgram } from '../../../src/agent/program.ts';
import { connectRpc } from '../../../src/ports/rpc/index.ts';
import { noHost } from './cli.ts';

// Node.js blocks while it loads modules. In the middle of a test, that can outlast the short lease of a registry.
await Promise.all([
  loadSubcommands(),
  import('../../../src/backends/mirror/open-adapter.ts'),
  import('../../../src/backends/mirror/run-mirror.ts'),
]);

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
