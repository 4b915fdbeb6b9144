/**
 * Keeps a server from being offered at an address of an IP version that it does not accept. Its own check cannot see
 * that mistake, because it connects to loopback. A proxy may forward one version to the other, so the server is not
 * refused: a further check connects to the registered address.
 */

import net from 'node:net';
import type { AddressInfo } from 'node:net';
import { networkInterfaces } from 'node:os';

import { parseIp, unmapIp } from '../../model/addresses/address.ts';
import { ipsOf } from '../../node/joining/own-addresses.ts';
import { stateOfProcess } from '../../node/signal-stops.ts';
import type { ServiceInstance, ServiceOptions } from '../api.ts';
import type { Lifetime } from './lifetime.ts';

const name = 'ip-version';

/** Adds the check, and warns, if the server does not accept the IP version of its address in one of the registries. */
export function withIpVersionCheck<T extends ServiceOptions>(
  input: T,
  listening: AddressInfo,
  lifetimes: readonly Lifetime[],
): T {
  const { checks = [] } = input;
  if (checks.some((check) => check.name === name)) return input;
  for (const { nodeAddress, log } of lifetimes) {
    const address = unmapIp(parseIp(input.address || nodeAddress) ?? '');
    if (address === '' || acceptsVersionOf(address, listening)) continue;
    // Any other address is that of a load balancer, which may be out of reach, or wait for the server to be ready.
    if (address !== nodeAddress && !ipsOf(networkInterfaces).has(address)) continue;
    const text = `a server does not accept IPv${net.isIP(address)}, so it is offered only while a proxy accepts connections at its address: listen on '::' without ipv6Only, or set the option address`;
    log.warn({ address, listening }, text);
    // The simulator has no TCP checks.
    return isSimulated() ? input : { ...input, checks: [...checks, { name, tcp: true }] };
  }
  return input;
}

export function failsIpVersionCheck(instance: ServiceInstance | undefined): boolean {
  return instance?.checks.find((check) => check.name === name)?.status === 'critical';
}

function acceptsVersionOf(ip: string, { address, port }: AddressInfo): boolean {
  if (address !== '::') return net.isIP(unmapIp(address)) === net.isIP(ip);
  // Another server may hold the port at one address, which blocks the wildcard. Behind NAT, only the wildcard is local.
  return net.isIPv6(ip) || ![ip, '0.0.0.0'].some((host) => isFreeForIpv4(host, port));
}

/**
 * Node.js does not tell whether a server has `ipv6Only`, and a connection would reach the application. But Linux binds
 * the port of a server on `::` for IPv4 only if the server has that option. Other systems do so in any case.
 */
function isFreeForIpv4(host: string, port: number): boolean {
  if (process.platform !== 'linux' || isSimulated()) return false;
  try {
    // A named import would fail on Deno and Bun, which lack this class.
    new net.BoundSocket({ host, port }).close();
    return true;
  } catch {
    return false;
  }
}

function isSimulated(): boolean {
  return stateOfProcess() !== process;
}
