/** Chooses the address to advertise when the node listens on all interfaces. */

import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import type { NetworkInterfaceInfo } from 'node:os';

import ipaddr from 'ipaddr.js';

import type { Address, Cidr } from '../../model/addresses/address.ts';
import { formatAddress, isIpAllowed, parseIp } from '../../model/addresses/address.ts';
import { gossipPort } from '../../model/addresses/default-ports.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import { isWildcard, optionError } from '../options/option-values.ts';

/** The machine's interfaces, in the form of `os.networkInterfaces()`. */
export type Interfaces = NodeJS.Dict<readonly NetworkInterfaceInfo[]>;

/** The names of the IP ranges for private networks. */
const privateRanges: readonly string[] = ['private', 'carrierGradeNat', 'uniqueLocal'];

/**
 * Reserved IP ranges that the internet does not route (RFC 6890), such as 198.18.0.0/15 and 240.0.0.0/4. Some pod
 * networks use these ranges. However, a reserved address might belong to a VPN or proxy that other members cannot
 * reach. Folkmoot therefore advertises a reserved address only if the machine has no private address.
 */
const reservedRanges: readonly string[] = ['reserved', 'benchmarking', 'deprecatedSiteLocal'];

/** IP ranges that the internet cannot reach. Every other address counts as public. */
const unroutedRanges: ReadonlySet<string> = new Set([
  ...privateRanges,
  ...reservedRanges,
  'loopback',
  'linkLocal',
  'unspecified',
]);

/**
 * Chooses the address to advertise when the node listens on a wildcard address and `advertise` is not set. Like
 * memberlist, the function picks a private IP address of this machine. It never picks a public address, because a
 * public address could expose an unencrypted cluster to the internet.
 *
 * @throws FolkmootError `ERR_OPTION` if no interface has a private address.
 */
export function privateAddress(
  bind: Address,
  interfaces: Interfaces = systemInterfaces(),
): Address {
  const families = bind.ip === '::' ? ['IPv6', 'IPv4'] : ['IPv4', 'IPv6'];
  const others: string[] = [];
  let reserved: string | undefined;
  for (const family of families) {
    for (const info of Object.values(interfaces).flatMap((list) => list ?? [])) {
      const ip = parseIp(info.address);
      if (info.internal || info.family !== family || ip === undefined) continue;
      if (privateRanges.includes(rangeOf(ip))) return { ip, port: 0 };
      if (reservedRanges.includes(rangeOf(ip))) reserved ??= ip;
      if (isPublic(ip)) others.push(ip);
    }
  }
  if (reserved !== undefined) return { ip: reserved, port: 0 };
  const message = `No interface of this machine has a private IP address that others could reach. ${remedyFor(others)}`;
  throw new FolkmootError('ERR_OPTION', message, { option: 'advertise', value: undefined });
}

/**
 * Returns the first address in `subnet` on which the node listens.
 *
 * @throws FolkmootError `ERR_OPTION` if there is none.
 */
export function addressIn(
  subnet: Cidr,
  bind: Address,
  interfaces: Interfaces = systemInterfaces(),
): Address {
  const own = Object.values(interfaces)
    .flatMap((list) => list ?? [])
    .toSorted((one, other) => Number(one.internal) - Number(other.internal))
    .flatMap(({ address }) => parseIp(address) ?? []);
  const ips = isWildcard(bind.ip) ? own : [bind.ip];
  const ip = ips.find((one) => isIpAllowed(one, [subnet]));
  if (ip !== undefined) return { ip, port: bind.port };
  const remedy = `The node listens on no address in this subnet, only on ${ips.join(', ')}. Correct the subnet or bind, or start after that network is up.`;
  throw optionError('advertise', subnet.join('/'), remedy);
}

function remedyFor(publicIps: readonly string[]): string {
  const [first] = publicIps;
  if (first === undefined) {
    return (
      "Set the option advertise to the address at which other members reach this node (for example '203.0.113.7:7946'), or bind " +
      "to '127.0.0.1:7946' for members on this machine alone."
    );
  }
  const example = formatAddress({ ip: first, port: gossipPort });
  return (
    `It has ${publicIps.join(', ')}, which the internet may reach: if members are to use it, set the option ` +
    `advertise to '${example}', and give them all a key.`
  );
}

/** Lists the network interfaces. The default route's interface comes first, because the others are often virtual. */
function systemInterfaces(): Interfaces {
  let interfaces: Interfaces;
  try {
    interfaces = networkInterfaces();
  } catch (cause) {
    const message = `The network interfaces cannot be listed (${errorMessage(cause)}). Give an IP address as bind or advertise. Under systemd, you can also add AF_NETLINK to RestrictAddressFamilies.`;
    throw new FolkmootError('ERR_OPTION', message, { option: 'advertise' }, { cause });
  }
  const name = defaultInterface();
  if (name === undefined || interfaces[name] === undefined) return interfaces;
  return { [name]: interfaces[name], ...interfaces };
}

/** The interface of the default route, if the system exposes it (Linux only). */
function defaultInterface(): string | undefined {
  try {
    return defaultRoute(readFileSync('/proc/net/route', 'utf8'));
  } catch {
    return undefined;
  }
}

/** Parses Linux's `/proc/net/route`, and returns the interface of the default route with the lowest metric. */
export function defaultRoute(table: string): string | undefined {
  const routes = table.split('\n').map((line) => line.trim().split(/\s+/));
  const defaults = routes.filter(
    ([, destination, , , , , , mask]) => destination === '00000000' && mask === '00000000',
  );
  defaults.sort(([, , , , , , one], [, , , , , , other]) => Number(one) - Number(other));
  return defaults[0]?.[0];
}

/** Whether this address might be reachable from the internet. */
export function isPublic(ip: string): boolean {
  return !unroutedRanges.has(rangeOf(ip));
}

function rangeOf(ip: string): string {
  return ipaddr.process(ip).range();
}
