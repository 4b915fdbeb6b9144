/**
 * Makes a pipe for the output of a child process. Node.js gives a child sockets, which Linux cannot open as
 * `/dev/stderr`, and it cannot make a pipe. So a shell makes one that leads to `cat`, and this process opens its other
 * end through `/proc`. That shell runs beside the child: as its parent, it would alter the child's environment.
 */

import { spawn } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import type { Socket } from 'node:net';

import { killGroup, ownGroup } from './process-group.ts';

export interface OutputPipe {
  /** Emits what is written into the pipe. It closes when no process can write any more. */
  readonly output: Socket;
  /** Calls `use` with a descriptor of the pipe's input, and then closes that descriptor. Call it once. */
  withInput<Result>(use: (descriptor: number) => Result): Result;
  close(): void;
}

/** The left side holds the pipe as descriptor 4, says its id in `/proc` on descriptor 3, and waits until that closes. */
const makePipe = `[ -x /bin/cat ] &&
{ exec 4>&1; read -r id rest </proc/self/stat && echo "$id" >&3 && read -r rest <&3; } | /bin/cat 3>&-`;

/** Resolves with `undefined` on other systems than Linux, without a shell or `/proc`, and if `signal` aborts. */
export async function openOutputPipe(signal: AbortSignal): Promise<OutputPipe | undefined> {
  if (process.platform !== 'linux') return undefined;
  const shell = spawn('/bin/sh', ['-c', makePipe], {
    cwd: '/',
    env: {},
    stdio: ['ignore', 'pipe', 'ignore', 'pipe'],
    ...ownGroup,
  });
  shell.on('error', () => undefined);
  if (shell.pid === undefined) return undefined;
  const [output, control] = [shell.stdio[1], shell.stdio[3]] as [Socket, Socket];
  for (const handle of [shell, output, control]) handle.unref();
  const close = (): void => {
    // The id of a process that has ended may belong to another one.
    if (shell.exitCode === null && shell.signalCode === null) killGroup(shell, 'SIGKILL');
    output.destroy();
    control.destroy();
  };
  const input = openInput(await firstLine(control, signal));
  control.destroy();
  if (input === undefined) return void close();
  return {
    output,
    withInput: (use) => {
      try {
        return use(input);
      } finally {
        closeSync(input);
      }
    },
    close,
  };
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

function openInput(id: string | undefined): number | undefined {
  try {
    return id === undefined ? undefined : openSync(`/proc/${id}/fd/4`, constants.O_WRONLY);
  } catch {
    return undefined;
  }
}
