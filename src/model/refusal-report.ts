/** The message that tells other nodes that a process seems to be dead. Serf agents never receive this message. */

/**
 * Reports that `node` refuses TCP connections. Each receiver of the report then tries to connect to `node`. If `node`
 * refuses connections from two different nodes, the cluster declares `node` failed.
 */
export interface RefusalReport {
  readonly kind: 'refusal-report';
  /** The reporting node. */
  readonly from: string;
  readonly node: string;
  /** The number of consecutive refused connections. Two or more count as evidence that the process has died. */
  readonly refusals: number;
}
