/** What a whole agent can do for clients, and a node that is embedded in a program cannot. */

import type { Observable } from 'rxjs';

export interface AgentActions {
  /** Emits the latest lines of the log, then new ones; `undefined` if there is no such level. */
  monitor(level: string): Observable<string> | undefined;
  /**
   * Reads the configuration again.
   *
   * @throws Error with a reason for the operator.
   */
  reload(): Promise<void>;
  /** Replaces the names of options in an error by the keys of the agent's configuration. */
  reword?(text: string): string;
  /** Ends the agent, once it has left the cluster. */
  end(): void;
}
