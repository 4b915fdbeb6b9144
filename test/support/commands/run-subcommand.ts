/** The subcommands of `serf`, as a process, and of `folkmoot`, in this one: what they say and how they end. */

import { execFile } from 'node:child_process';

import { runProgram } from '../../../src/agent/program.ts';
import { connectRpc } from '../../../src/ports/rpc/index.ts';

export interface SubcommandOutcome {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export type Environment = Readonly<Record<string, string>>;

/** Runs a subcommand of the Go command. Ends it after 20 s. */
export function runGoSubcommand(
  binary: string,
  args: readonly string[],
  environment: Environment = {},
): Promise<SubcommandOutcome> {
  const env = { ...process.env, ...environment };
  return new Promise((resolve, reject) => {
    execFile(binary, args, { env, timeout: 20_000 }, (error, stdout, stderr) => {
      const exitCode = error === null ? 0 : error.code;
      if (typeof exitCode === 'number') resolve({ exitCode, stdout, stderr });
      else reject(new Error(`serf ${args.join(' ')}: ${error?.message}`, { cause: error }));
    });
  });
}

const nothing = (): never => {
  throw new Error('This test starts no agents by it.');
};

/** Runs a Folkmoot subcommand as its process would, without one: a hundred are over in the time that a few take. */
export async function runFolkmootSubcommand(
  args: readonly string[],
  environment: Environment = {},
): Promise<SubcommandOutcome> {
  const stdout: Buffer[] = [];
  const stderr: string[] = [];
  const exitCode = await runProgram(args, {
    out: (text) => void stdout.push(Buffer.from(text)),
    err: (text) => void stderr.push(text),
    terminal: undefined,
    isErrTerminal: false,
    environment,
    argumentBytes: (argument) => Buffer.from(argument),
    version: 'v0',
    interrupts: () => new AbortController().signal,
    connect: connectRpc,
    start: nothing,
    agent: nothing,
  });
  return { exitCode, stdout: Buffer.concat(stdout).toString(), stderr: stderr.join('') };
}
