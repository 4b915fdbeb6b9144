/** The `serf` command of the Go agents, run as a script runs it: what it writes, and its exit code. */

import { execFile } from 'node:child_process';

export interface CommandOutcome {
  readonly exitCode: number;
  readonly stdout: string;
}

export interface SerfCommand {
  readonly binary: string;
  /** Of the RPC port. */
  readonly address: string;
  readonly args: readonly string[];
}

/** Runs a subcommand against an RPC port. Ends it after 20 s. */
export function runSerf({ binary, address, args }: SerfCommand): Promise<CommandOutcome> {
  const [subcommand = '', ...rest] = args;
  const all = [subcommand, `-rpc-addr=${address}`, ...rest];
  return new Promise((resolve, reject) => {
    execFile(binary, all, { timeout: 20_000 }, (error, stdout) => {
      const exitCode = error === null ? 0 : error.code;
      if (typeof exitCode === 'number') resolve({ exitCode, stdout });
      else reject(new Error(`serf ${args.join(' ')}: ${error?.message}`, { cause: error }));
    });
  });
}
