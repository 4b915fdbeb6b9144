/** The message that reports that a node's process seems to have died. Serf agents never receive it. */

/** Reports that `node` refuses connections. Receivers try to connect too. If two nodes agree, `node` has failed. */
export interface RefusalReport {
  readonly kind: 'refusal-report';
  /** The reporting node. */
  readonly from: string;
  readonly node: string;
  /** The number of refused connections in a row. Two or more count as evidence. */
  readonly refusals: number;
}
