/** Builds the A, AAAA, CNAME and SRV records for the instances of a service. */

import { ipToBytes, parseIp, unmapIp } from '../../model/address.ts';
import { weightMax, weightOf } from '../../model/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { healthRank } from '../../registry/lookup/selection.ts';
import { isDnsName } from './dns-name.ts';
import type { MemberNames } from './member-names.ts';
import { addressRecord } from './message.ts';
import type { DnsRecord, Named } from './message.ts';

/** The DNS records found for an existing name, before they are filtered by the requested record type. */
export interface Found {
  readonly records: readonly DnsRecord[];
  readonly additionals?: readonly DnsRecord[];
  /** The sort rank of each record. Records are sent in order of rank, and in random order within a rank. */
  readonly ranks?: ReadonlyMap<DnsRecord, number>;
}

export interface RecordSetting {
  readonly named: Named;
  readonly domain: string;
  readonly members: MemberNames;
}

/** The priority of every SRV record (RFC 2782). With equal priorities, resolvers choose a record by its weight. */
const priority = 1;

/** Returns the A and AAAA records of the instances, or one CNAME record if they have only host names. */
export function addressRecords(
  instances: readonly ServiceInstance[],
  setting: RecordSetting,
): Found {
  const ranks = new Map<DnsRecord, number>();
  const seen = new Set<string>();
  for (const instance of instances) {
    for (const ip of ipsOf(instance, setting)) {
      if (!seen.has(ip)) ranks.set(addressRecord(setting.named, ip), healthRank(instance));
      seen.add(ip);
    }
  }
  if (ranks.size > 0) return { records: [...ranks.keys()], ranks };
  // No instance has an IP address, so use the first host name. DNS allows only one CNAME record per name.
  const target = instances.map((one) => hostOf(one, setting)).find((host) => isDnsName(host));
  return { records: target === undefined ? [] : [{ ...setting.named, type: 'CNAME', target }] };
}

/** Returns an SRV record for each instance that has a port. Also returns the addresses of the SRV targets. */
export function srvRecords(instances: readonly ServiceInstance[], setting: RecordSetting): Found {
  const { named } = setting;
  const reachable = instances.filter(({ port }) => port !== 0);
  // SRV weights are integers, so fractional weights are scaled up.
  const scale = reachable.every((instance) => Number.isInteger(weightOf(instance))) ? 1 : 100;
  const ranks = new Map<DnsRecord, number>();
  const additionals = new Map<string, DnsRecord>();
  const seen = new Set<string>();
  for (const instance of reachable) {
    const { port } = instance;
    const host = taggedIps(instance).at(-1) ?? hostOf(instance, setting);
    const ip = parseIp(host);
    const target = ip === undefined ? host : nameOfIp(ip, instance.node, setting);
    if (!isDnsName(target) || seen.has(`${target}:${port}`)) continue;
    seen.add(`${target}:${port}`);
    if (ip !== undefined) additionals.set(target, addressRecord({ ...named, name: target }, ip));
    const weight = srvWeight(instance, scale);
    ranks.set({ ...named, type: 'SRV', priority, weight, port, target }, healthRank(instance));
  }
  return { records: [...ranks.keys()], ranks, additionals: [...additionals.values()] };
}

/** The SRV weight of an instance. It is 0 only if the status is `warning` and `warningWeight` is 0. */
function srvWeight(instance: ServiceInstance, scale: number): number {
  if (instance.status === 'warning' && instance.warningWeight === 0) return 0;
  return Math.min(weightMax, Math.max(1, Math.round(weightOf(instance) * scale)));
}

/** The IP addresses of an instance: at most one IPv4 and one IPv6 address. */
function ipsOf(instance: ServiceInstance, setting: RecordSetting): readonly string[] {
  const own = parseIp(hostOf(instance, setting));
  const ips = [...(own === undefined ? [] : [unmapIp(own)]), ...taggedIps(instance)];
  return [...new Map(ips.map((ip) => [ip.includes(':'), ip])).values()];
}

/**
 * Returns the instance's tagged addresses `lan_ipv4` and `lan_ipv6`. As in Consul, these addresses override the main
 * address. The order matters: if the instance has both addresses, its SRV record uses the last one, `lan_ipv6`.
 */
function taggedIps({ taggedAddresses = {} }: ServiceInstance): readonly string[] {
  return ['lan_ipv4', 'lan_ipv6'].flatMap((tag) => {
    const ip = parseIp(taggedAddresses[tag]?.address ?? '');
    return ip === undefined ? [] : [unmapIp(ip)];
  });
}

/**
 * Returns the host of an instance. If that host equals the queried name, returns the member's IP address instead. This
 * rule prevents a CNAME record that points to itself.
 */
function hostOf({ address, node }: ServiceInstance, { named, members }: RecordSetting): string {
  const host = address.endsWith('.') ? address.slice(0, -1) : address;
  return host.toLowerCase() === named.name.toLowerCase() ? (members.get(node)?.ip ?? '') : host;
}

/**
 * The target name for an SRV record. If `ip` is the member's own IP address, the name is `<member>.node.<domain>`.
 * Otherwise, the name is `<hex IP>.addr.<domain>`.
 */
function nameOfIp(ip: string, node: string, { domain, members }: RecordSetting): string {
  const member = members.get(node);
  const name = `${node}.node.${domain}`;
  if (member !== undefined && unmapIp(member.ip) === unmapIp(ip) && isDnsName(name)) return name;
  return `${Buffer.from(ipToBytes(unmapIp(ip))).toString('hex')}.addr.${domain}`;
}
