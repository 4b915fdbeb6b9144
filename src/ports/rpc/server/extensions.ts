/** Commands that Serf's protocol does not have. Their bodies are JSON, and Go agents do not know them. */

import type { Observable } from 'rxjs';

/** The implementation of an extension command. If it throws, the client receives the error's message. */
export type RpcExtension =
  /** Responds once. */
  | {
      ask(body: unknown): Promise<unknown>;
      /** Whether consecutive requests may run concurrently. `ask` must then apply them in the order of its calls. */
      readonly mayOverlap?: boolean;
    }
  /** Sends values until it completes, the client stops it, or the connection ends. */
  | {
      follow(body: unknown): Observable<unknown>;
      /**
       * Whether each value replaces the one before. A slow client then skips values, but always gets the latest.
       * By default it misses the values that come while it is behind.
       */
      readonly isState?: boolean;
    };

export type ExtensionName = `folkmoot-${string}`;

export type RpcExtensions = ReadonlyMap<ExtensionName, RpcExtension>;

/** Whether a command has the prefix of extensions. No command of Serf has it. */
export function isExtensionName(command: string): command is ExtensionName {
  return command.startsWith('folkmoot-');
}
