/** Commands that Serf's protocol does not have. Their bodies are JSON, and Go agents do not know them. */

import type { Observable } from 'rxjs';

/** The implementation of an extension command. If it throws, the client receives the error's message. */
export type RpcExtension =
  /** A command that responds once. */
  | {
      ask(body: unknown): Promise<unknown>;
      /**
       * Whether requests for this command may run concurrently. `ask` must then apply them in the order of the calls.
       */
      readonly mayOverlap?: boolean;
    }
  /** A command that streams values until its observable completes, the client stops it, or the connection ends. */
  | {
      follow(body: unknown): Observable<unknown>;
      /**
       * Whether each value replaces the previous value. If so, a slow client skips values but always gets the latest.
       * If not (the default), a slow client loses the values that arrive while it is behind.
       */
      readonly isState?: boolean;
    };

export type ExtensionName = `folkmoot-${string}`;

export type RpcExtensions = ReadonlyMap<ExtensionName, RpcExtension>;

/** Whether a command name has the prefix of Folkmoot's extensions. No Serf command has this prefix. */
export function isExtensionName(command: string): command is ExtensionName {
  return command.startsWith('folkmoot-');
}
