/** Resolves an agent's bind and advertise addresses from IP addresses, host names and network interfaces. */

import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';

import ipaddr from 'ipaddr.js';

import { errorMessage } from '../../utils/error-message.ts';
import { isLoopback, parseCidr, parseIp, unmapIp } from '../../model/addresses/address.ts';
import { consulHttpPort } from '../../ports/consul-http/access.ts';
import { dnsPort } from '../../ports/dns/dns-limits.ts';
import { consulGossipPort, gossipPort, rpcPort } from '../../model/addresses/default-ports.ts';
import type { Address } from '../../model/addresses/address.ts';
import { addressIn } from '../../node/joining/advertise.ts';
import type { Interfaces } from '../../node/joining/advertise.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import { isWildcard } from '../../node/options/option-values.ts';
import { configError } from './config-error.ts';
import type { Warn } from './config-error.ts';
import type { ConfigName } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';

/** The system functions that address resolution needs. Tests replace them. */
export interface HostNetwork {
  /** Looks up all IP addresses of a host name. Rejects if the host has no address. */
  readonly lookUp: (host: string) => Promise<readonly string[]>;
  readonly interfaces: () => Interfaces;
  /** Set if the configuration may be meant for another machine. It takes what this machine lacks, in place of an error. */
  readonly onLack?: Warn;
  /** Like `onLack`, but for an unknown host name or `interface`, or no address to advertise. */
  readonly onUnknown?: Warn;
}

export const systemNetwork: HostNetwork = {
  lookUp: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  interfaces: networkInterfaces,
};

export interface AgentAddresses {
  readonly bind: Address;
  readonly advertise: Address | undefined;
  readonly rpc: Address;
  /** The address on which the agent's DNS server listens; `undefined` if it is not configured. */
  readonly dns: Address | undefined;
  readonly http: Address | undefined;
  readonly notices: readonly string[];
}

/** @throws FolkmootError `ERR_OPTION`, naming the file, variable or flag that has the invalid value. */
export async function resolveAddresses(
  merged: MergedConfig,
  network: HostNetwork,
): Promise<AgentAddresses> {
  const resolve = async (name: TextName, ip: string, defaultPort: number) => {
    const address = await addressOf({ merged, name, defaults: { ip, port: defaultPort }, network });
    if (address !== undefined && name !== 'advertise')
      reportForeign(address, merged.origin(name), network);
    return address;
  };
  const port = merged.config.consulDatacenter === undefined ? gossipPort : consulGossipPort;
  const bound = (await resolve('bind', anyIp, port)) ?? { ip: anyIp, port };
  const onInterface = await unlessLacking(network.onUnknown, () =>
    bindToInterface(bound, merged, network),
  );
  return {
    bind: onInterface ?? bound,
    // If `advertise` has no port, use the default gossip port, as Serf does. The port of `bind` is not used.
    advertise:
      inSubnet(onInterface ?? bound, merged, network) ?? (await resolve('advertise', '', port)),
    rpc: (await resolve('rpcAddr', anyIp, rpcPort)) ?? { ip: '127.0.0.1', port: rpcPort },
    dns: await resolve('dnsAddr', '127.0.0.1', dnsPort),
    http: await resolve('httpAddr', '127.0.0.1', consulHttpPort),
    notices:
      onInterface === undefined || onInterface.ip === bound.ip
        ? []
        : [`Using interface '${merged.config.interface}' address '${onInterface.ip}'`],
  };
}

/** Returns the address to advertise, if the setting is a subnet. It has the port of `bind`. */
function inSubnet(
  bind: Address,
  { config, origin }: MergedConfig,
  network: HostNetwork,
): Address | undefined {
  const text = config.advertise;
  if (text?.includes('/') !== true || text.includes('{{')) return undefined;
  const where = origin('advertise');
  const subnet = parseCidr(text);
  if (subnet === undefined)
    throw configError(
      where,
      `'${text}' is not a valid subnet. Write it as 10.9.0.0/24, without a port.`,
    );
  const interfaces = interfacesOf(network, where);
  try {
    return addressIn(subnet, bind, interfaces);
  } catch (error) {
    const lack = configError(where, errorMessage(error), error);
    if (network.onUnknown === undefined) throw lack;
    network.onUnknown(lack.message);
    return standIn;
  }
}

type TextName = Extract<ConfigName, 'bind' | 'advertise' | 'rpcAddr' | 'dnsAddr' | 'httpAddr'>;

const anyIp = '0.0.0.0';

/** Takes the place of an address that this machine cannot find. It collides with no listener. */
const standIn: Address = { ip: '127.0.0.1', port: 0 };

interface Wanted {
  readonly merged: MergedConfig;
  readonly name: TextName;
  readonly defaults: Address;
  readonly network: HostNetwork;
}

async function addressOf({
  merged,
  name,
  defaults,
  network,
}: Wanted): Promise<Address | undefined> {
  const text = merged.config[name];
  if (text === undefined) return undefined;
  const where = merged.origin(name);
  if (text.includes('{{')) {
    const remedy =
      'Give an IP address, a subnet as advertise, or the name of a network interface as interface (-iface).';
    throw configError(
      where,
      `'${text}' is a go-sockaddr template, which only Consul expands. ${remedy}`,
    );
  }
  if (parseCidr(text) !== undefined) {
    const remedy =
      name === 'bind'
        ? 'Give the subnet as advertise (-advertise), or the name of a network interface as interface (-iface).'
        : 'Give one address of this machine, or 0.0.0.0 for all of them.';
    throw configError(where, `'${text}' is a subnet, not an address. ${remedy}`);
  }
  const parts = parseHostPort(text);
  if (parts === undefined || (parts.host === '' && defaults.ip === '')) {
    throw configError(
      where,
      `'${text}' is not a valid address. Write it as 10.0.0.1:7946 or [::1]:7946.`,
    );
  }
  const { host, port = defaults.port } = parts;
  if (host === '') return { ip: defaults.ip, port };
  const literal = parseIp(host);
  if (name !== 'advertise' && literal?.includes(':') === true && isLinkLocal(literal)) {
    const remedy = 'Give a global or a unique local one (fd00::/8), or an IPv4 address.';
    const reason = `'${host}' is a link-local IPv6 address. It works only together with the name of an interface, which cannot be passed to members and clients.`;
    throw configError(where, `${reason} ${remedy}`);
  }
  if (literal !== undefined) return { ip: literal, port };
  const ips = await unlessLacking(network.onUnknown, () => lookedUp(host, where, network));
  if (ips === undefined) return standIn;
  // Prefer an address of this machine. `advertise` is exempt, because it can be an external (NAT) address.
  const own = name === 'advertise' ? undefined : ownAddress(ips, interfacesOf(network, where));
  return { ip: own ?? (ips[0] as string), port };
}

/** Runs a step that depends on this machine. With `onLack`, a failure is reported and gives `undefined`. */
export async function unlessLacking<T>(
  onLack: Warn | undefined,
  step: () => T | Promise<T>,
): Promise<T | undefined> {
  try {
    return await step();
  } catch (error) {
    if (onLack === undefined) throw error;
    onLack(errorMessage(error));
    return undefined;
  }
}

/** A starting agent leaves this to the kernel, which may be set to allow any address. */
function reportForeign({ ip }: Address, where: string, network: HostNetwork): void {
  if (network.onLack === undefined || isWildcard(ip)) return;
  if (ownAddress([unmapIp(ip)], interfacesOf(network, where)) !== undefined) return;
  network.onLack(`${where}: no network interface has the address ${ip}.`);
}

/** Looks up a host's addresses. Puts IPv4 first, as Serf does, because the resolver's own order varies by system. */
async function lookedUp(
  host: string,
  where: string,
  { lookUp }: HostNetwork,
): Promise<readonly string[]> {
  try {
    const ips = (await lookUp(host)).map((text) => parseIp(text)).filter((ip) => ip !== undefined);
    const isIpv6 = (ip: string): boolean => ip.includes(':');
    const sorted = [...ips.filter((ip) => !isIpv6(ip)), ...ips.filter(isIpv6)];
    if (sorted.length > 0) return sorted;
  } catch (cause) {
    const reason = errorMessage(cause);
    throw configError(where, `the host '${host}' is unknown (${reason}). Give an IP.`, cause);
  }
  throw configError(where, `the host '${host}' has no IP address. Give an IP.`);
}

/** Returns the first of `ips` that belongs to this machine, so that the agent can listen on it. */
function ownAddress(ips: readonly string[], interfaces: Interfaces): string | undefined {
  const own = Object.values(interfaces).flatMap((list) => list ?? []);
  const loopbacks = new Set(own.filter(({ internal }) => internal).map(({ family }) => family));
  return ips.find((ip) => {
    // The loopback interface lists only 127.0.0.1, but every address in 127.0.0.0/8 belongs to this machine.
    if (isLoopback(ip)) return loopbacks.has(ip.includes(':') ? 'IPv6' : 'IPv4');
    return own.some(({ address }) => parseIp(address) === ip);
  });
}

/**
 * Applies `-iface` as Serf does. If the `-bind` IP is a wildcard, picks one of the interface's IPs. Otherwise, checks
 * that the interface has the `-bind` IP.
 */
function bindToInterface(
  bound: Address,
  { config, origin }: MergedConfig,
  network: HostNetwork,
): Address | undefined {
  const name = config.interface;
  if (name === undefined) return undefined;
  const where = origin('interface');
  const known = interfacesOf(network, where);
  const addresses = known[name]?.map(({ address }) => parseIp(address) ?? '');
  if (addresses === undefined) {
    const names = Object.keys(known).join(', ');
    throw configError(where, `there is no network interface '${name}'. There are: ${names}.`);
  }
  if (!isWildcard(bound.ip)) {
    if (addresses.includes(bound.ip)) return bound;
    const text = `Interface '${name}' has no '${bound.ip}' address. It has: ${addresses.join(', ')}.`;
    throw configError(where, text);
  }
  const ip = addresses.find((address) => address !== '' && !isLinkLocal(address));
  if (ip !== undefined) return { ip, port: bound.port };
  throw configError(where, `Failed to find usable address for interface '${name}'. Give -bind.`);
}

/**
 * Finds the network interface that has the bind address. If the bind address is a wildcard, looks for the advertised
 * address instead. Returns `undefined` for loopback, or if no interface matches.
 */
export function interfaceOf(
  { bind, advertise }: AgentAddresses,
  { interfaces }: HostNetwork,
): string | undefined {
  const ip = isWildcard(bind.ip) ? advertise?.ip : bind.ip;
  if (ip === undefined || isLoopback(ip)) return undefined;
  const named = Object.entries(interfaces()).find(([, list = []]) =>
    list.some(({ address }) => parseIp(address) === ip),
  );
  return named?.[0];
}

/** Lists the network interfaces. A failure, such as running out of file descriptors, becomes a configuration error. */
function interfacesOf({ interfaces }: HostNetwork, where: string): Interfaces {
  try {
    return interfaces();
  } catch (error) {
    const reason = errorMessage(error);
    throw configError(where, `the network interfaces cannot be listed (${reason}).`, error);
  }
}

function isLinkLocal(ip: string): boolean {
  return ipaddr.process(ip).range() === 'linkLocal';
}
