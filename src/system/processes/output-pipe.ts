/**
 * Makes a pipe for the output of a child process. Node.js gives a child sockets, which Linux cannot open as
 * `/dev/stderr`, and it cannot make a pipe. So a shell makes one, and this process opens both ends through `/proc`. That
 * shell then ends: as the child's parent, it would alter the child's environment.
 */

import { Buffer } from 'node:buffer';
import { spawn } from 'node:child_process';
import { closeSync, constants, openSync, readSync } from 'node:fs';
import type { Socket } from 'node:net';

import { errorCode } from '../../utils/error-message.ts';

/** The right side holds the pipe as descriptor 4, says its id in `/proc` on descriptor 3, and waits until that closes. */
const makePipe =
  ': | { exec 4<&0; read -r id rest </proc/self/stat && echo "$id" >&3 && read -r rest <&3; }';

/** How often a silent pipe is read. A child only waits for that if it has filled the pipe. */
const silentPollMs = 50;

/** Linux lets a pipe grow to 16 pieces of this size. */
const [pieceBytes, piecesMax] = [65_536, 16];

/** The pipe is polled, because a worker thread would close the descriptor of a `Socket` once more at its end. */
export class OutputPipe {
  /** The descriptor to give to the child. */
  readonly input: number;
  readonly #output: number;
  readonly #take: (piece: Buffer) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(input: number, output: number, take: (piece: Buffer) => void) {
    this.input = input;
    this.#output = output;
    this.#take = take;
    this.#poll();
  }

  /** Passes on all that has been written so far, and returns whether there was anything. */
  read(): boolean {
    const buffer = Buffer.allocUnsafe(pieceBytes);
    for (let pieces = 0; pieces < piecesMax; pieces += 1) {
      const length = readReady(this.#output, buffer);
      if (length === 0) return pieces > 0;
      this.#take(buffer.subarray(0, length));
    }
    return true;
  }

  /** Call it once. */
  close(): void {
    clearTimeout(this.#timer);
    closeSync(this.input);
    closeSync(this.#output);
  }

  #poll(): void {
    this.#timer = setTimeout(() => this.#poll(), this.read() ? 1 : silentPollMs);
    this.#timer.unref();
  }
}

/**
 * `take` must copy what it keeps. Resolves with `undefined` on other systems than Linux, without a shell or `/proc`, and
 * if `signal` aborts.
 */
export async function openOutputPipe(
  take: (piece: Buffer) => void,
  signal: AbortSignal,
): Promise<OutputPipe | undefined> {
  if (process.platform !== 'linux') return undefined;
  const shell = spawn('/bin/sh', ['-c', makePipe], {
    cwd: '/',
    env: {},
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  shell.on('error', () => undefined);
  if (shell.pid === undefined) return undefined;
  const control = shell.stdio[3] as Socket;
  for (const handle of [shell, control]) handle.unref();
  const id = await firstLine(control, signal);
  const output = openEnd(id, constants.O_RDONLY | constants.O_NONBLOCK);
  const input = output === undefined ? undefined : openEnd(id, constants.O_WRONLY);
  control.destroy();
  if (output === undefined) return undefined;
  if (input !== undefined) return new OutputPipe(input, output, take);
  closeSync(output);
  return undefined;
}

function firstLine(control: Socket, signal: AbortSignal): Promise<string | undefined> {
  return new Promise((resolve) => {
    const giveUp = (): void => void control.destroy();
    signal.addEventListener('abort', giveUp, { once: true });
    control.on('error', () => undefined);
    control.once('data', (line) => resolve(String(line).trim()));
    control.once('close', () => {
      signal.removeEventListener('abort', giveUp);
      resolve(undefined);
    });
  });
}

function openEnd(id: string | undefined, flags: number): number | undefined {
  try {
    return id === undefined ? undefined : openSync(`/proc/${id}/fd/4`, flags);
  } catch {
    return undefined;
  }
}

function readReady(descriptor: number, buffer: Buffer): number {
  try {
    return readSync(descriptor, buffer);
  } catch (error) {
    if (errorCode(error) === 'EAGAIN') return 0;
    throw error;
  }
}
