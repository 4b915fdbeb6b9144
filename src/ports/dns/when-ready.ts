/** Delays DNS queries until the node knows its cluster. Without the delay, an existing name could get NXDOMAIN. */

import type { FolkmootNode } from '../../node/api.ts';
import { readyMsMax, unreadyQueriesMax } from './dns-limits.ts';
import { refusal } from './message.ts';
import type { DnsAnswer, DnsQuestion } from './message.ts';

/** Makes each DNS question wait until `source` is ready. A question that waits too long gets SERVFAIL. */
export function whenReady(
  source: () => Pick<FolkmootNode, 'isReady' | 'ready'>,
  answer: (question: DnsQuestion) => DnsAnswer,
): (question: DnsQuestion) => DnsAnswer | Promise<DnsAnswer> {
  let waiting = 0;
  const later = async (question: DnsQuestion): Promise<DnsAnswer> => {
    waiting += 1;
    try {
      await source().ready({ signal: AbortSignal.timeout(readyMsMax) });
      return answer(question);
    } catch {
      return refusal('SERVFAIL');
    } finally {
      waiting -= 1;
    }
  };
  return (question) => {
    const found = answer(question);
    // Answer at once if the node is ready, or if this server does not serve the domain (`REFUSED`).
    if (source().isReady || found.rcode === 'REFUSED') return found;
    return waiting < unreadyQueriesMax ? later(question) : refusal('SERVFAIL');
  };
}
