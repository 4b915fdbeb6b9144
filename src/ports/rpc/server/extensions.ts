/** The types of extension commands, which Folkmoot adds to Serf's protocol. Their bodies are JSON. */

import type { Observable } from 'rxjs';

/** The implementation of an extension command. If it throws, the client receives the error's message. */
export type RpcExtension =
  /** A command that responds once. */
  | {
      ask(body: unknown): Promise<unknown>;
      /** Whether several requests may run concurrently. If so, `ask` must apply their effects in call order. */
      readonly mayOverlap?: boolean;
    }
  /** A command that streams values until its observable completes, the client stops it, or the connection ends. */
  | {
      follow(body: unknown): Observable<unknown>;
      /**
       * Whether each value is a complete state that replaces the previous value. If so, a slow client might miss
       * values, but always gets the latest value. Default `false`: a slow client might miss any value, even the latest.
       */
      readonly isState?: boolean;
    };

/** The name of an RPC command that Serf does not have. */
export type ExtensionName = `folkmoot-${string}`;

/** The commands that an `RpcServer` offers beside Serf's, by name. */
export type RpcExtensions = ReadonlyMap<ExtensionName, RpcExtension>;

/** Whether a command name has the prefix of Folkmoot's extensions. No Serf command has this prefix. */
export function isExtensionName(command: string): command is ExtensionName {
  return command.startsWith('folkmoot-');
}
