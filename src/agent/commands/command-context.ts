/** The context of a subcommand: its output, its abort signal and its connection to the agent. */

import type { Observable } from 'rxjs';

import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { RpcClientOptions } from '../../ports/rpc/client/rpc-options.ts';

export interface Terminal {
  /** Returns the current height of the terminal window in rows. */
  readonly rows: () => number;
  readonly columns: () => number;
  readonly colour: boolean;
  /** Emits each key that the user presses. This field is `undefined` if the input is not a terminal. */
  readonly key$?: Observable<string> | undefined;
  /** Emits when the window is resized. */
  readonly resized$?: Observable<unknown>;
}

export interface CommandContext {
  /** Writes results to standard output. Does not add a newline. */
  readonly out: (text: string | Uint8Array) => void;
  /** Writes errors, warnings and progress. */
  readonly err: (text: string) => void;
  /** Set only if standard output is a terminal. Without a terminal, subcommands print exactly what Serf prints. */
  readonly terminal: Terminal | undefined;
  /** Whether standard error is a terminal. */
  readonly isErrTerminal: boolean;
  /** Returns the original bytes of an argument. These bytes might not be valid UTF-8. */
  readonly argumentBytes: (argument: string) => Uint8Array;
  /** Aborted by the first Ctrl-C. */
  readonly signal: AbortSignal;
  readonly version: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Connects to the agent. The flags and the environment give its address. The caller must close the client. */
  connect(options?: Pick<RpcClientOptions, 'reconnect' | 'responseTimeoutMs'>): Promise<RpcClient>;
}
