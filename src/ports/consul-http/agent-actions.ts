/** Actions that only a standalone agent offers. A node that is embedded in a program does not have them. */

import type { Observable } from 'rxjs';

export interface AgentActions {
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
