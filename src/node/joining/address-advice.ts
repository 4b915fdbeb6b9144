/**
 * Finds out which address to advertise, if members cannot reach the advertised one. A push/pull that has worked shows a
 * route to the cluster. If that route begins at another local address, and no ack arrives at the advertised address,
 * the node says so. It never changes its address by itself.
 */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';

import ipaddr from 'ipaddr.js';

import { isLoopback, parseIp, unmapIp } from '../../model/addresses/address.ts';
import { gossipPort } from '../../model/addresses/default-ports.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import { sample } from '../../utils/random.ts';
import type { FolkmootNode } from '../api.ts';
import type { NodeInternals } from '../internals.ts';
import { isWildcard } from '../options/option-values.ts';
import type { Interfaces } from './advertise.ts';

/** Several members are pinged several times, because one may be down or have a wrong address itself. */
const pings = { members: 3, rounds: 3 } as const;

type AdvisedNode = Pick<FolkmootNode, 'name' | 'address' | 'bound' | 'members' | 'ping'>;

/** Watches the node's push/pulls until one has settled the question. Sets `internals.addressAdvice`. */
export function adviseOnAddress(
  node: AdvisedNode,
  internals: NodeInternals,
  interfaces: () => Interfaces,
): void {
  const { feed, log, timing } = internals;
  let isChecking = false;
  const check = async (peer: string): Promise<void> => {
    const own = Object.values(interfaces()).flatMap((list) => list ?? []);
    // A simulated machine has no interfaces, and must open no real socket.
    if (own.length === 0) return watching.unsubscribe();
    // A peer on this machine, such as a proxy, shows no route.
    if (isLoopback(peer) || own.some(({ address }) => parseIp(address) === peer)) return;
    const ip = await sourceOfRouteTo(peer);
    watching.unsubscribe();
    if (ip === unmapIp(node.address.ip)) return;
    const advice = adviceFor(node, ip, own.find(({ address }) => address === ip)?.cidr);
    internals.addressAdvice = advice;
    if (await hearsAcks(node, timing.probeIntervalMs)) internals.addressAdvice = undefined;
    else
      log.warn(
        { advertised: node.address.ip, address: ip },
        `no ack arrives at the advertised address: ${advice}`,
      );
  };
  const watching = feed.members$.subscribe(() => {
    const cause = feed.cause?.();
    if (isChecking || cause?.kind !== 'push-pull') return;
    const peer = parseIp(parseHostPort(cause.via)?.host ?? '');
    if (peer === undefined) return;
    isChecking = true;
    // The check fails if the node stops, or has no descriptor left. Advice is then of no use.
    void Promise.resolve(unmapIp(peer))
      .then(check)
      .catch(() => {})
      .finally(() => (isChecking = false));
  });
}

/** Connecting a UDP socket sends nothing, but makes the kernel choose a route. */
async function sourceOfRouteTo(ip: string): Promise<string> {
  const socket = createSocket(ip.includes(':') ? 'udp6' : 'udp4').unref();
  try {
    socket.connect(gossipPort, ip);
    await once(socket, 'connect');
    return socket.address().address;
  } finally {
    socket.close();
  }
}

/** Members send their acks to the advertised address, so one ack from another machine proves it right. */
async function hearsAcks(node: AdvisedNode, timeoutMs: number): Promise<boolean> {
  for (let round = 0; round < pings.rounds; round += 1) {
    const live = [...node.members.values()].filter(
      ({ name, status }) => name !== node.name && (status === 'alive' || status === 'suspect'),
    );
    // Without a member to ask, nothing speaks against the address.
    if (live.length === 0) return true;
    const remote = live.filter(({ ip }) => unmapIp(ip) !== unmapIp(node.address.ip));
    const asked = sample(remote.length > 0 ? remote : live, pings.members, Math.random, () => true);
    const results = await Promise.all(
      asked.map(({ name }) => node.ping(name, { bytes: 1, timeoutMs })),
    );
    if (results.some(({ rttMs }) => rttMs !== undefined)) return true;
  }
  return false;
}

function adviceFor({ bound }: AdvisedNode, ip: string, cidr: string | null | undefined): string {
  const route = `this machine reaches the cluster from ${ip}`;
  const unless = 'unless NAT lies in between';
  if (!isWildcard(bound.ip) && unmapIp(bound.ip) !== ip)
    return `${route}, so ${unless}, bind to ${ip} and advertise it`;
  const subnet = cidr ? subnetOf(cidr) : undefined;
  const forAll = subnet === undefined ? '' : `, or to ${subnet} on all machines`;
  return `${route}, so ${unless}, set advertise to ${ip}${forAll}`;
}

/** Returns `undefined` for a prefix that holds only one address, as that of a VPN's interface often does. */
function subnetOf(cidr: string): string | undefined {
  const [ip, length] = ipaddr.parseCIDR(cidr);
  if (length === 8 * ip.toByteArray().length) return undefined;
  const family = ip.kind() === 'ipv4' ? ipaddr.IPv4 : ipaddr.IPv6;
  return `${family.networkAddressFromCIDR(cidr).toString()}/${length}`;
}
