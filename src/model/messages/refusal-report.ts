/** The message by which a node reports a process that seems dead. Serf agents never receive this message. */

/**
 * Reports that `node` refuses TCP connections. Each receiver of the report then tries to connect to `node`. If `node`
 * refuses connections from two different nodes, the cluster declares `node` failed.
 */
export interface RefusalReport {
  readonly kind: 'refusal-report';
  /** The reporting node. */
  readonly from: string;
  readonly node: string;
  /** The number of consecutive refused connections. Two refusals are enough evidence that the process has died. */
  readonly refusals: number;
}

/** Delay between the two connection attempts to a member that seems dead. A restarting member may listen by then. */
export const secondAttemptMs = 150;
