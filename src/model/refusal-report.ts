/** Defines the message by which a node reports that another node's process seems dead. Serf agents never get it. */

/**
 * A report that `node` refuses TCP connections. Receivers then try to connect too. If two nodes are refused, `node` is
 * declared failed.
 */
export interface RefusalReport {
  readonly kind: 'refusal-report';
  /** The reporting node. */
  readonly from: string;
  readonly node: string;
  /** The number of consecutive refused connections. Two or more count as evidence that the process has died. */
  readonly refusals: number;
}
