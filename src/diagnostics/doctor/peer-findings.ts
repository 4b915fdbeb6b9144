/** Turns the results of the tests with other members into findings, with remedies. */

import { packetBytesHardMin } from '../../node/options/limits.ts';
import type { Finding } from './examination.ts';
import { streamBytes } from './limits.ts';
import type { PeerTest } from './peer-tests.ts';
import type { Reachability } from './reachability.ts';
import { goodOf, listed, namesOf } from './words.ts';

/** One finding for each direction and protocol that could be tested. */
export function peerFindings(tests: readonly PeerTest[], address: string): readonly Finding[] {
  if (tests.length === 0) return [alone(address)];
  return [
    tcpOut(tests),
    ...tcpIn(tests, address),
    ...streams(tests),
    ...udpOut(tests),
    ...udpIn(tests),
    ...noUdpReply(tests),
    ...notDialledBack(tests),
  ];
}

function alone(address: string): Finding {
  return {
    check: 'peers',
    verdict: 'warn',
    text: 'no other member is alive, so no connection was tried',
    remedy: `join one (folkmoot join <address>), or join ${address} from another`,
  };
}

function tcpOut(tests: readonly PeerTest[]): Finding {
  const bad = tests.filter(({ out }) => out.tcp !== '');
  const faults = listed(bad, ({ name, out }) => `${name} at ${out.dialled}: ${out.tcp}`);
  const text = `${goodOf(bad, tests)} are reached by TCP${faults}`;
  if (bad.length === 0) return { check: 'tcp-out', verdict: 'ok', text };
  const remedy =
    'let TCP through to the gossip port of those members, and check that this node can reach the address they advertise (folkmoot members)';
  return { check: 'tcp-out', verdict: 'fail', text, remedy };
}

/** Returns the tests in which the other member also tested the opposite direction, towards this node. */
export function twoWayTests(tests: readonly PeerTest[]) {
  return tests.flatMap(({ name, out, report }) =>
    report === undefined || report.busy ? [] : [{ name, out, report }],
  );
}

function tcpIn(tests: readonly PeerTest[], address: string): readonly Finding[] {
  const dialledBack = twoWayTests(tests);
  if (dialledBack.length === 0) return [];
  const bad = dialledBack.filter(({ report }) => report.tcp !== '');
  const faults = listed(
    bad,
    ({ name, report }) => `${name} dialled ${report.dialled}: ${report.tcp}`,
  );
  const text = `${goodOf(bad, dialledBack)} reach this node by TCP${faults}`;
  if (bad.length === 0) return [{ check: 'tcp-in', verdict: 'ok', text }];
  const remedy = `let TCP through to ${address}, or advertise an address that they reach (-advertise)`;
  return [{ check: 'tcp-in', verdict: 'fail', text, remedy }];
}

/** Reports TCP connections that can be opened, but that fail to carry a large message. */
function streams(tests: readonly PeerTest[]): readonly Finding[] {
  const out = tests.flatMap(({ name, out: { stream } }) =>
    stream === undefined ? [] : [`to ${name}: ${stream.text}`],
  );
  const back = twoWayTests(tests).flatMap(({ name, report }) =>
    report.stream === '' ? [] : [`from ${name}: ${report.stream}`],
  );
  const all = [...out, ...back];
  if (all.length === 0) return [];
  const hasTimeout = tests.some(({ out: { stream } }) => stream?.reason === 'timeout');
  const remedy = hasTimeout
    ? 'small TCP packets come through and large ones do not: check the MTU of the route, and let ICMP "fragmentation needed" through'
    : 'the program at that address does not understand this node: compare keys (folkmoot keys -list) and labels, and check whether the address now belongs to another node, or a proxy answers for it';
  const text = `TCP connects, but messages of ${streamBytes.toLocaleString('en')} bytes are not answered${listed(all, (one) => one)}`;
  return [{ check: 'tcp-stream', verdict: 'fail', text, remedy }];
}

const udpRemedy =
  'let UDP through both ways between here and the gossip port of those members; a firewall or NAT may pass it in one direction only';

function udpOut(tests: readonly PeerTest[]): readonly Finding[] {
  const check = 'udp-out';
  const conclusive = tests.filter(({ out, report }) => out.udp > 0 || hasDialledBack(report));
  if (conclusive.length === 0) return [];
  const notReceiving = conclusive.filter(
    ({ out, report }) => out.udp === 0 && report?.hears === false,
  );
  const paths = conclusive.map(({ name, out }) => pathOf(name, out));
  const lowMtuPaths = paths.filter(losesLargePackets);
  if (notReceiving.length === 0 && lowMtuPaths.length > 0)
    return [tooLarge(check, lowMtuPaths, 'to')];
  const faults = listed(notReceiving, ({ name, out }) => `${name} at ${out.dialled} does not`);
  const text = `${goodOf(notReceiving, conclusive)} hear this node by UDP${sizeText(paths)}${faults}`;
  if (notReceiving.length === 0) return [{ check, verdict: 'ok', text }];
  return [{ check, verdict: 'fail', text, remedy: udpRemedy }];
}

function udpIn(tests: readonly PeerTest[]): readonly Finding[] {
  const check = 'udp-in';
  // An ack proves that inbound UDP works. Without an ack, either the ping or the ack was lost. So a missing ack counts
  // as an inbound fault only if the member confirms that it receives this node's packets.
  const conclusive = tests.filter(({ out, report }) => out.udp > 0 || report?.hears === true);
  if (conclusive.length === 0) return [];
  const withoutAck = conclusive.filter(({ out }) => out.udp === 0);
  const paths = twoWayTests(conclusive).map(({ name, report }) => pathOf(name, report));
  const lowMtuPaths = paths.filter(losesLargePackets);
  if (withoutAck.length === 0 && lowMtuPaths.length > 0)
    return [tooLarge(check, lowMtuPaths, 'from')];
  const faults = listed(withoutAck, ({ name, out }) => `${name} at ${out.dialled} is not`);
  const text = `${goodOf(withoutAck, conclusive)} are heard by UDP${sizeText(paths)}${faults}`;
  if (withoutAck.length === 0) return [{ check, verdict: 'ok', text }];
  return [{ check, verdict: 'fail', text, remedy: udpRemedy }];
}

/** The largest UDP packet that has passed between this node and a member, and the largest that the sender uses. */
interface Path {
  readonly name: string;
  readonly passed: number;
  readonly inUse: number;
}

function pathOf(name: string, { udp, udpInUse }: Pick<Reachability, 'udp' | 'udpInUse'>): Path {
  return { name, passed: udp, inUse: udpInUse };
}

function losesLargePackets({ passed, inUse }: Path): boolean {
  return passed > 0 && passed < inUse;
}

function sizeText(paths: readonly Path[]): string {
  const sizes = paths.filter(({ passed, inUse }) => passed >= inUse).map(({ passed }) => passed);
  return sizes.length === 0
    ? ''
    : `, with packets of ${Math.min(...sizes).toLocaleString('en')} bytes`;
}

function hasDialledBack(report: PeerTest['report']): boolean {
  return report !== undefined && !report.busy;
}

function tooLarge(check: string, lowMtuPaths: readonly Path[], way: 'from' | 'to'): Finding {
  const lost = Math.min(...lowMtuPaths.map(({ inUse }) => inUse));
  const passed = Math.min(...lowMtuPaths.map((path) => path.passed));
  const setting = 'packet_bytes_max';
  const lower =
    passed < packetBytesHardMin
      ? `${setting} helps only if at least ${packetBytesHardMin} bytes pass`
      : `or set ${setting} to ${passed} on all members`;
  return {
    check,
    verdict: 'fail',
    text: `only small UDP packets come through ${way} ${namesOf(lowMtuPaths)}: those of ${lost.toLocaleString('en')} bytes are lost`,
    remedy: `raise the MTU of the route (tunnels, VPNs), or let fragments through; ${lower}`,
  };
}

/** Reports members that answered no UDP ping. Either the pings or the acks may have been lost. */
function noUdpReply(tests: readonly PeerTest[]): readonly Finding[] {
  const bad = tests.filter(({ out, report }) => out.udp === 0 && !hasDialledBack(report));
  if (bad.length === 0) return [];
  const hasTcp = bad.some(({ out }) => out.tcp === '');
  const faults = listed(bad, ({ name, out }) => `${name} at ${out.dialled}`);
  const text = `nothing comes back by UDP from ${bad.length} of ${tests.length} members tried${faults}`;
  const remedy = hasTcp
    ? `${udpRemedy}. folkmoot doctor on those members tells whether they hear this one`
    : 'check that those members are still running, and that there is a route to them';
  return [{ check: 'udp', verdict: 'fail', text, remedy }];
}

/** Lists the members that answer pings but did not test the opposite direction. The finding is only a note. */
function notDialledBack(tests: readonly PeerTest[]): readonly Finding[] {
  const oneWay = tests.filter(({ out, report }) => out.udp > 0 && !hasDialledBack(report));
  if (oneWay.length === 0) return [];
  const text = `${namesOf(oneWay)} did not dial back: only Folkmoot agents can, and only for a few nodes at a time. Their acks arrive, but TCP and large packets from them were not tested`;
  return [{ check: 'visits', verdict: 'ok', text }];
}
