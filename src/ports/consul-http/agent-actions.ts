/** Actions that only a standalone agent offers. A node that is embedded in a program does not have them. */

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
  /** Replaces option names in an error message with the agent's configuration keys. */
  reword?(text: string): string;
  /** Ends the agent, once it has left the cluster. */
  end(): void;
}
