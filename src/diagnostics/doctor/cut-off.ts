/** Reports that this node cannot reach most members. */

import type { NodeStats } from '../../index.ts';
import type { Finding } from './examination.ts';

/** Returns no finding while the node reaches most members. */
export function cutOffFindings({ isCutOff }: Pick<NodeStats, 'isCutOff'>): readonly Finding[] {
  if (isCutOff !== true) return [];
  return [
    {
      check: 'cut-off',
      verdict: 'fail',
      text: 'most members do not answer this node, so the fault is probably its own',
      remedy:
        "check this machine's network link, routes and firewall: the gossip port must be open to all members, for UDP and TCP",
    },
  ];
}
