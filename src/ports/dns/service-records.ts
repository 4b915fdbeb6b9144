/** Builds the A, AAAA, CNAME and SRV records for the instances of a service. */

import { weightMax, weightOf } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { healthRank } from '../../registry/lookup/selection.ts';
import type { Addresses } from './instance-addresses.ts';
import { addressRecord } from './message.ts';
import type { DnsRecord, Named } from './message.ts';

export interface RankedRecord {
  readonly record: DnsRecord;
  /** Records are sent in order of rank, and in random order within a rank. */
  readonly rank: number;
  /** The address of an SRV record's target, unless that is a host name. */
  readonly targetIp?: string | undefined;
}

type AddressesOf = (instance: ServiceInstance) => Addresses;

/** The priority of every SRV record (RFC 2782). With equal priorities, resolvers choose a record by its weight. */
const priority = 1;

/** Returns the A and AAAA records of the instances. If they have only host names, returns CNAME records for the best. */
export function addressRecords(
  instances: readonly ServiceInstance[],
  named: Named,
  addressesOf: AddressesOf,
): readonly RankedRecord[] {
  const { name, ttl } = named;
  const byIp = new Map<string, RankedRecord>();
  const aliases: RankedRecord[] = [];
  for (const instance of instances) {
    const { ips, hostName: target } = addressesOf(instance);
    const rank = healthRank(instance);
    for (const ip of ips)
      if (!byIp.has(ip)) byIp.set(ip, { record: addressRecord(named, ip), rank });
    if (target !== undefined) aliases.push({ record: { name, ttl, type: 'CNAME', target }, rank });
  }
  return byIp.size > 0
    ? [...byIp.values()]
    : aliases.filter(({ rank }) => rank === aliases[0]?.rank);
}

/** Returns an SRV record for each instance that has a port. */
export function srvRecords(
  instances: readonly ServiceInstance[],
  { name, ttl }: Named,
  addressesOf: AddressesOf,
): readonly RankedRecord[] {
  // SRV weights are integers, so fractional weights are scaled up.
  const scale = instances.every((one) => one.port === 0 || Number.isInteger(weightOf(one)))
    ? 1
    : 100;
  const byEndpoint = new Map<string, RankedRecord>();
  for (const instance of instances) {
    const { target } = addressesOf(instance);
    if (target === undefined || byEndpoint.has(target.endpoint)) continue;
    const { port } = instance;
    const weight = srvWeight(instance, scale);
    byEndpoint.set(target.endpoint, {
      record: { name, ttl, type: 'SRV', priority, weight, port, target: target.name },
      rank: healthRank(instance),
      targetIp: target.ip,
    });
  }
  return [...byEndpoint.values()];
}

/** The SRV weight of an instance. It is 0 only if the status is `warning` and `warningWeight` is 0. */
function srvWeight(instance: ServiceInstance, scale: number): number {
  if (instance.status === 'warning' && instance.warningWeight === 0) return 0;
  return Math.min(weightMax, Math.max(1, Math.round(weightOf(instance) * scale)));
}
