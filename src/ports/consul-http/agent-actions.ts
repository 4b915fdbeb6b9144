/** Actions that only a standalone agent offers. A node that is embedded in a program does not have them. */

import type { Observable } from 'rxjs';

import type { Access } from './access.ts';

export type Tokens = Pick<Access, 'readToken' | 'writeToken'>;

export interface AgentActions {
  /** Emits the tokens of each reloaded configuration. */
  readonly tokens$: Observable<Tokens>;
  /** Emits the latest log lines, then new ones. Returns `undefined` if the log level is unknown. */
  monitor(level: string): Observable<string> | undefined;
  /**
   * Reloads the agent's configuration.
   *
   * @throws Error with a reason for the operator.
   */
  reload(): Promise<void>;
  /** Ends the agent. Called after the node has left the cluster. */
  end(): void;
}
