/** The I/O that the command-line program needs from its process, such as output and Ctrl-C. Tests use fakes. */

import type { RpcClient } from '../ports/rpc/client/rpc-client.ts';
import type { RpcClientOptions } from '../ports/rpc/client/rpc-options.ts';
import type { Terminal } from './commands/command-context.ts';
import type { StartFlags } from './start-flags.ts';

export interface ProgramHost {
  readonly out: (text: string | Uint8Array) => void;
  readonly err: (text: string) => void;
  /** Standard output, if it is a terminal. */
  readonly terminal: Terminal | undefined;
  readonly isErrTerminal: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Returns the original bytes of an argument. These bytes might not be valid UTF-8. */
  readonly argumentBytes: (argument: string) => Uint8Array;
  readonly version: string;
  /** Returns an `AbortSignal`. After this call, Ctrl-C aborts that signal instead of ending the process. */
  readonly interrupts: () => AbortSignal;
  readonly connect: (options: RpcClientOptions) => Promise<RpcClient>;
  readonly start: (flags: StartFlags) => Promise<number>;
  /** Runs `folkmoot agent`, which parses its own flags. */
  readonly agent: (args: readonly string[]) => Promise<number>;
}
