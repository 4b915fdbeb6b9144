/** A process that a test started: its output is kept, and it does not outlive the test. */

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';

export interface ChildOptions {
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Put before the command, such as what enters a network namespace. */
  readonly prefix?: readonly string[];
  readonly ipc?: boolean;
}

/** Lines of output kept for each process. */
const outputLinesMax = 20_000;

const running = new Set<ChildProcess>();

process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/**
 * Folkmoot's variables would configure an agent, which is to have what its test gives it. Tests bring their own
 * certificates, and reading further ones would double the time that Node.js takes to start.
 */
function inherited(): NodeJS.ProcessEnv {
  const others = Object.entries(process.env).filter(
    ([name]) => !name.startsWith('FOLKMOOT_') && name !== 'NODE_EXTRA_CA_CERTS',
  );
  // Tests and stress scenarios inject faults into the worker thread with preloads.
  return { ...Object.fromEntries(others), PRELOADS_IN_FOLKMOOT_THREAD: 'true' };
}

export class Child implements AsyncDisposable {
  readonly process: ChildProcess;
  readonly lines: string[] = [];
  /** When it was started, on this process's monotonic clock. */
  readonly startedAtMs: number;
  readonly #ended: Promise<void>;
  #partial = '';

  constructor(options: ChildOptions) {
    const [command, ...args] = [
      ...(options.prefix ?? []),
      ...dieWithParent,
      options.command,
      ...options.args,
    ];
    this.startedAtMs = performance.now();
    this.process = spawn(command ?? '', args, {
      stdio: ['ignore', 'pipe', 'pipe', ...(options.ipc ? (['ipc'] as const) : [])],
      env: { ...inherited(), ...options.env },
      serialization: 'advanced',
    });
    running.add(this.process);
    this.process.stdout?.setEncoding('utf8').on('data', (text: string) => this.#keep(text));
    this.process.stderr?.setEncoding('utf8').on('data', (text: string) => this.#keep(text));
    this.process.on('error', (error) => this.#keep(`${error.message}\n`));
    this.#ended = new Promise((resolve) => {
      const end = (): void => {
        running.delete(this.process);
        resolve();
      };
      this.process.once('close', end).once('error', end);
    });
  }

  /** Whether it ended; it may have been killed. */
  get hasEnded(): boolean {
    return !running.has(this.process);
  }

  /** Resolves when the process is gone and its output read. */
  get ended(): Promise<void> {
    return this.#ended;
  }

  /** How it ended: the signal or the exit code. */
  get ending(): string {
    return this.process.signalCode ?? `exit code ${this.process.exitCode}`;
  }

  /** The output so far; `since` leaves out lines before that one. */
  text(since = 0): string {
    return this.lines.slice(since).join('\n');
  }

  signal(signal: NodeJS.Signals): void {
    this.process.kill(signal);
  }

  /** Ends it at once, as a crash would, and waits until it is gone. */
  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.#ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }

  #keep(text: string): void {
    const parts = (this.#partial + text).split('\n');
    this.#partial = parts.pop() ?? '';
    this.lines.push(...parts);
    if (this.lines.length > outputLinesMax) this.lines.splice(0, outputLinesMax / 2);
  }
}

// If the test runner itself is killed, the kernel ends what it started.
const setpriv = '/usr/bin/setpriv';
const dieWithParent = existsSync(setpriv) ? [setpriv, '--pdeathsig', 'KILL'] : [];
