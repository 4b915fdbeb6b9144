/** Command lines as a person runs them, on a terminal that `script` makes. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

import { waitFor } from '../results/wait-for.ts';

const program = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));

/** The command, for a shell. */
export const folkmoot = `'${process.execPath}' '${program}'`;

/** A command line on a terminal of its own, or with its output in a pipe. */
export class Session {
  text = '';
  readonly exitCode: Promise<unknown>;
  readonly #keys: (text: string) => void;

  constructor(line: string, environment: Readonly<Record<string, string>>, isOnTerminal = true) {
    const [command, ...args] = isOnTerminal
      ? ['script', '--quiet', '--flush', '--return', '--command', line, '/dev/null']
      : ['sh', '-c', line];
    const env = { ...process.env, SHELL: '/bin/sh', TERM: 'xterm', NO_COLOR: '', ...environment };
    const child = spawn(command ?? '', args, { env, stdio: 'pipe' });
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => (this.text += text));
    }
    this.#keys = (text) => void child.stdin.write(text);
    this.exitCode = once(child, 'close').then(([code]: unknown[]) => code);
  }

  async shows(what: string): Promise<void> {
    await waitFor(() => this.text.includes(what), { describe: `it shows ${what}`, everyMs: 20 });
  }

  /** Presses keys. */
  type(text: string): void {
    this.#keys(text);
  }
}
