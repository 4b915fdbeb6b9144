/** The message by which a Folkmoot node reports that a process seems to have died. Serf agents never get it. */

/** Reports that `node` has refused connections. The receivers check this too. If two nodes agree, `node` has failed. */
export interface RefusalReport {
  readonly kind: 'refusal-report';
  /** The reporting node. */
  readonly from: string;
  readonly node: string;
  /** The number of refused connections in a row. Two or more count as evidence. */
  readonly refusals: number;
}
