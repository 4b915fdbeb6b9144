/** Checks that this node can be reached at its advertised address. */

import type { PingFault } from '../../index.ts';
import { isLoopback } from '../../model/addresses/address.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import type { Finding } from './examination.ts';
import { twoWayTests } from './peer-findings.ts';
import type { PeerTest } from './peer-tests.ts';
import { namesOf } from './words.ts';

export interface AdvertisedAddress {
  readonly address: string;
  /** The advertised address without its port. */
  readonly ip: string;
  /** The addresses of this machine. Empty if they cannot be listed. */
  readonly ownIps: ReadonlySet<string>;
  /** Why this node's ping to its own advertised address failed; `undefined` if the ping reached this node. */
  readonly self: PingFault | undefined;
  /** Which address to advertise instead, if the route to the cluster begins at another one. */
  readonly advice?: string | undefined;
  /** The other live members that advertise the same address. */
  readonly twins?: readonly { readonly name: string }[];
}

const check = 'advertise';
const anotherRemedy =
  'advertise an address that the other members can reach (-advertise, -iface); if it is forwarded, forward both TCP and UDP';

export function advertiseFinding(
  tests: readonly PeerTest[],
  advertised: AdvertisedAddress,
): Finding {
  const { address, ip, ownIps, self, advice, twins = [] } = advertised;
  const others = tests.filter(({ out }) => !isLoopback(parseHostPort(out.dialled)?.host ?? ''));
  if (isLoopback(ip) && others.length > 0) {
    const text = `${address} is this machine's own loopback, and ${namesOf(others)} are elsewhere`;
    const remedy = advice ?? 'advertise the address of a network interface (-advertise, -iface)';
    return { check, verdict: 'fail', text, remedy };
  }
  // Members send their acks to this node's advertised address. An ack therefore proves that the address works.
  const isHeard = tests.some(({ out }) => out.udp > 0);
  if (self === undefined && !isHeard && twins.length > 0) {
    const text = `${address} is also advertised by ${namesOf(twins)}`;
    return { check, verdict: 'fail', text, remedy: advice ?? anotherRemedy };
  }
  if (self === undefined && !isHeard && advice !== undefined) {
    return {
      check,
      verdict: 'fail',
      text: `no ack of a member arrives at ${address}`,
      remedy: advice,
    };
  }
  const foreign =
    ownIps.size === 0
      ? `${address} may be an address of this machine (its network interfaces cannot be listed)`
      : `${address} is none of this machine's addresses`;
  const whose = ownIps.has(ip) ? `${address} is an address of this machine` : foreign;
  if (self === undefined) return { check, verdict: 'ok', text: `${whose}, and leads here` };
  if (twoWayTests(tests).some(({ report }) => report.udp > 0)) {
    // Other members reach this node, so the address works. The ping from this node to itself failed, but that is normal
    // if the router has no hairpin NAT.
    const text = `${whose}; this node does not reach itself there, but members do`;
    return { check, verdict: 'ok', text };
  }
  const text = `${whose}, and does not lead here: ${inWords(self)}`;
  if (isHeard) return { check, verdict: 'ok', text: `${whose}, and acks of members arrive there` };
  const isProven = tests.length > 0 || isTaken(self);
  return { check, verdict: isProven ? 'fail' : 'warn', text, remedy: advice ?? anotherRemedy };
}

/** Whether something other than this node answers at the address. */
function isTaken({ reason }: PingFault): boolean {
  return !['refused', 'unreachable', 'timeout', 'overload'].includes(reason);
}

function inWords(fault: PingFault): string {
  if (isTaken(fault)) return 'another program or node answers there';
  return fault.reason === 'refused' ? 'nobody listens there' : `nobody is reached (${fault.text})`;
}
