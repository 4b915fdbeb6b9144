/** Runs script checks. Each script gets its own process group, and its exit code decides the status. */

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import { resolve as resolvePath } from 'node:path';

import { errorCode } from '../utils/error-message.ts';
import { openOutputPipe } from '../system/processes/output-pipe.ts';
import type { OutputPipe } from '../system/processes/output-pipe.ts';
import { OutputTail } from '../system/processes/output-tail.ts';
import { killGroup, ownGroup } from '../system/processes/process-group.ts';
import { scriptFault } from '../system/processes/script-fault.ts';
import {
  secretsOfCommand,
  secretsOfEnvironment,
  redactAddress,
  withoutSecrets,
} from '../system/secrets/secrets.ts';
import type { CheckOutcome } from '../machines/check-machine.ts';
import { within } from '../system/time/within.ts';
import { limits } from '../wire/limits.ts';
import type { CheckProbe } from './check-spec.ts';
import { fromWholeCharacter } from './clipped.ts';
import { critical } from './outcome.ts';

/** The delay between SIGTERM and SIGKILL. */
export const scriptKillMs = 1000;

/** Maximum time to wait, after the script has exited, for output that is still in the pipes. */
export const scriptDrainMs = 100;

type ScriptProbe = Extract<CheckProbe, { kind: 'script' }>;

interface Exit {
  readonly code: number | null;
  readonly killedBy: NodeJS.Signals | null;
}

/**
 * Runs the command without a shell or stdin. Resolves when the command's process group has ended or was killed. If
 * `signal` aborts, `aborted` gets the output so far at once, because the script can take a second to end.
 */
export async function runScriptProbe(
  probe: ScriptProbe,
  signal: AbortSignal,
  aborted?: (printed: string) => void,
): Promise<CheckOutcome> {
  const [file = '', ...args] = probe.command;
  const output = new OutputTail(limits.checkOutputBytesMax);
  const take = (piece: Buffer): void => output.push(piece);
  let pipe: OutputPipe | undefined;
  const printed = (): string => {
    pipe?.read();
    return withoutSecrets(fromWholeCharacter(output.bytes), secretsOf(probe), output.isCut);
  };
  const abort = (): void => aborted?.(printed());
  signal.addEventListener('abort', abort);
  try {
    signal.throwIfAborted();
    pipe = await openOutputPipe(take, signal);
    signal.throwIfAborted();
    const target = pipe?.input ?? 'pipe';
    const child = spawn(file, args, {
      cwd: probe.cwd,
      env: { ...process.env, ...probe.env },
      stdio: ['ignore', target, target],
      ...ownGroup,
    });
    if (child.pid === undefined) return notStarted(file, await whyNotStarted(child, probe));
    // At run time the streams of a child are sockets, although their TypeScript type does not say so.
    const streams = pipe === undefined ? ([child.stdout, child.stderr] as Socket[]) : [];
    for (const handle of [child, ...streams]) handle.unref();
    for (const stream of streams) stream.on('data', take);
    const { code, killedBy } = await exitOf(child, streams, signal);
    if (killedBy !== null) return critical(`killed by ${killedBy}`, printed());
    return { status: statusOf(code), output: printed() };
  } catch (error) {
    return notStarted(file, error);
  } finally {
    signal.removeEventListener('abort', abort);
    pipe?.close();
  }
}

function secretsOf({ command, env = {} }: ScriptProbe): readonly string[] {
  const settings = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  return [
    ...secretsOfCommand([...command.slice(1), ...settings]),
    ...secretsOfEnvironment(process.env),
  ];
}

function notStarted(file: string, error: unknown): CheckOutcome {
  // Node.js quotes the value of an argument or a variable that it refuses.
  if (errorCode(error) === 'ERR_INVALID_ARG_VALUE') {
    return critical('the script', 'its command, cwd or env has a NUL character');
  }
  // A whole command line in place of the program's name is a common mistake, and every message repeats that name.
  const { status, output } = critical(file, error);
  const isCommandLine = /\s/.test(file) && !existsSync(file);
  return { status, output: isCommandLine ? output.replaceAll(file, redactAddress(file)) : output };
}

/**
 * Explains why a child process could not start. The reason comes from the child's `error` event. The child's output
 * cannot be used, because the pipes might not exist, for example if no file descriptors were left.
 */
async function whyNotStarted(
  child: ChildProcess,
  { command: [file = ''], cwd = '' }: ScriptProbe,
): Promise<unknown> {
  const [error]: unknown[] = await once(child, 'error');
  if (errorCode(error) !== 'ENOENT') return error;
  // An `ENOENT` error always names the command. But the missing file may be the working directory or the script's
  // interpreter, so look for the real cause.
  if (cwd !== '' && !existsSync(cwd)) return new Error(`there is no folder ${cwd} (cwd)`);
  const fault = file.includes('/') ? scriptFault(resolvePath(cwd, file)) : undefined;
  return fault === undefined ? error : new Error(fault);
}

async function exitOf(
  child: ChildProcess,
  streams: readonly Socket[],
  signal: AbortSignal,
): Promise<Exit> {
  const closed = Promise.all(
    streams.map((stream) => new Promise((resolve) => stream.once('close', resolve))),
  );
  const exited = new Promise<Exit>((resolve, reject) => {
    child.once('exit', (code, killedBy) => resolve({ code, killedBy }));
    child.once('error', reject);
  });
  let killing: NodeJS.Timeout | undefined;
  const abort = (): void => {
    killGroup(child, 'SIGTERM');
    killing = setTimeout(() => killGroup(child, 'SIGKILL'), scriptKillMs);
    killing.unref();
  };
  signal.addEventListener('abort', abort, { once: true });
  try {
    const exit = await exited;
    // Kill any processes that the script left running. Otherwise they would accumulate with each run.
    killGroup(child, 'SIGKILL');
    // Limit the wait, because a process that left the process group may keep the pipes open for ever.
    await within(scriptDrainMs, closed);
    return exit;
  } finally {
    signal.removeEventListener('abort', abort);
    clearTimeout(killing);
    for (const stream of streams) stream.destroy();
  }
}

function statusOf(code: number | null): CheckOutcome['status'] {
  if (code === 0) return 'passing';
  return code === 1 ? 'warning' : 'critical';
}
