/** Reports on the node's seeds, and on whether the machine still has the node's advertised IP address. */

import type { NodeStats, SeedStats } from '../../index.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import type { Finding } from './examination.ts';

/** Maximum number of addresses that a finding lists for one source. */
const namedMax = 3;

/** One finding for each source of seeds. */
export function seedFindings({ seeds, isReady }: NodeStats): readonly Finding[] {
  const findings = seeds.map(sourceFinding);
  if (isReady) return findings;
  const text = 'this node is not ready: it does not know its cluster yet, or too few members of it';
  const remedy = 'look at the seeds above, and at min_members';
  return [...findings, { check: 'ready', verdict: 'fail', text, remedy }];
}

function sourceFinding({ source, error, addressCount, addresses, failures }: SeedStats): Finding {
  const check = 'seeds';
  if (error !== undefined) {
    const remedy = 'check the spelling in retry_join, and whether this machine may ask that source';
    return { check, verdict: 'warn', text: `${source} gives no address: ${error}`, remedy };
  }
  const more = addressCount > namedMax ? ` and ${addressCount - namedMax} more` : '';
  const named = addressCount === 0 ? 'no address' : addresses.slice(0, namedMax).join(', ');
  const gives = `${source} gives ${named}${more}`;
  const [first] = failures;
  if (first === undefined) return { check, verdict: 'ok', text: gives };
  const at = first.dialled === undefined ? first.address : formatAddress(first.dialled);
  const others = failures.length > 1 ? ', and others failed too' : '';
  const text = `${gives}; ${at} could not be joined (${first.text})${others}`;
  return { check, verdict: 'warn', text, remedy: first.remedy };
}

export function addressFindings({ isAddressGone }: NodeStats, address: string): readonly Finding[] {
  if (!isAddressGone) return [];
  const text = `this machine no longer has ${address}, which this node advertises`;
  const remedy = 'restart the agent, so that it takes the new address';
  return [{ check: 'advertise', verdict: 'fail', text, remedy }];
}
