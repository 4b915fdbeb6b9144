/** Checks whether anything still answers at the addresses of failed members. */

import type { Member } from '../../model/members/member.ts';
import type { FolkmootNode, PingFault } from '../../index.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import type { Finding } from './examination.ts';
import { callByTcp } from './peer-tests.ts';
import { listed } from './words.ts';

export interface Missing {
  readonly name: string;
  readonly address: string;
  /** Why the ping failed; `undefined` if the member answered. */
  readonly fault: PingFault | undefined;
}

export async function lookFor(node: Pick<FolkmootNode, 'ping'>, member: Member): Promise<Missing> {
  const fault = await callByTcp(node, member.name);
  return { name: member.name, address: formatAddress(member), fault };
}

/** Reports failed members whose address still answers. A failed member that stays silent is not reported. */
export function missingFindings(all: readonly Missing[]): readonly Finding[] {
  const show = ({ name, address }: Missing): string => `${name} at ${address}`;
  const present = all.filter(({ fault }) => fault === undefined);
  const strange = all.filter(
    ({ fault }) =>
      fault !== undefined &&
      ['closed', 'undecryptable', 'unreadable', 'remote-error'].includes(fault.reason),
  );
  const findings: Finding[] = [];
  if (present.length > 0) {
    findings.push({
      check: 'failed',
      verdict: 'fail',
      text: `${present.length} failed members answer by TCP${listed(present, show)}`,
      remedy:
        'allow UDP in both directions between this node and their gossip ports; if they have just restarted, they rejoin within a minute',
    });
  }
  if (strange.length > 0) {
    findings.push({
      check: 'failed',
      // A proxy on this machine hangs up for any address, so only a reply proves that something listens.
      verdict: strange.every(({ fault }) => fault?.reason === 'closed') ? 'warn' : 'fail',
      text: `at the address of ${strange.length} failed members something listens that does not understand this node${listed(strange, show)}`,
      remedy:
        "compare its key (-encrypt, keyring file) and its -label with this node's, and check that it is still the same node; behind a mesh's proxy, this is normal",
    });
  }
  return findings;
}
