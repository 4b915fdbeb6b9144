/** The result of one run of `folkmoot doctor`: one finding for each check. */

export type FindingVerdict = 'ok' | 'warn' | 'fail';

export interface Finding {
  /** The name of the check, such as `udp-out`. */
  readonly check: string;
  readonly verdict: FindingVerdict;
  /** What was found. */
  readonly text: string;
  /** How to fix the problem. */
  readonly remedy?: string;
}

export interface Examination {
  readonly node: string;
  readonly address: string;
  /** The names of the members that were asked to connect back to this node. */
  readonly peers: readonly string[];
  /** The worst verdict among the findings. */
  readonly verdict: FindingVerdict;
  readonly findings: readonly Finding[];
}

export function worstOf(findings: readonly Finding[]): FindingVerdict {
  if (findings.some(({ verdict }) => verdict === 'fail')) return 'fail';
  return findings.some(({ verdict }) => verdict === 'warn') ? 'warn' : 'ok';
}
