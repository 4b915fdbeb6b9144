/** The addresses and the SRV target of each instance. They are cached, so that a change parses only one instance. */

import { ipToBytes, parseIp, unmapIp } from '../../model/addresses/address.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { isDnsName } from './dns-name.ts';

export interface Addresses {
  /** The address of the instance's member, from which the other fields were derived. */
  readonly memberIp: string | undefined;
  /** The instance's address, if that is a valid host name. */
  readonly hostName: string | undefined;
  /** At most one IPv4 and one IPv6 address. */
  readonly ips: readonly string[];
  /** `undefined` if the instance can have no SRV record. */
  readonly target: SrvTarget | undefined;
}

interface SrvTarget {
  readonly name: string;
  /** `undefined` if the target is a host name. */
  readonly ip: string | undefined;
  /** The name and the port. Instances with the same endpoint share one record. */
  readonly endpoint: string;
}

export class InstanceAddresses {
  readonly #domain: string;
  readonly #cached = new WeakMap<ServiceInstance, Addresses>();

  constructor(domain: string) {
    this.#domain = domain;
  }

  /** If the instance's host is the `queried` name, the member's address replaces it, so that no CNAME points to itself. */
  of(instance: ServiceInstance, memberIp: string | undefined, queried: string): Addresses {
    let addresses = this.#cached.get(instance);
    if (addresses === undefined || addresses.memberIp !== memberIp) {
      addresses = this.#derive(instance, instance.address.replace(/\.$/, ''), memberIp);
      this.#cached.set(instance, addresses);
    }
    const isCircular = addresses.hostName?.toLowerCase() === queried;
    return isCircular ? this.#derive(instance, memberIp ?? '', memberIp) : addresses;
  }

  #derive(instance: ServiceInstance, host: string, memberIp: string | undefined): Addresses {
    const { node, port } = instance;
    // As in Consul, the tagged addresses override the main one, and an SRV record uses the last of them.
    const tagged = ['lan_ipv4', 'lan_ipv6'].map((tag) => instance.taggedAddresses?.[tag]?.address);
    const parsed = [host, ...tagged].map((one) => (one === undefined ? one : parseIp(one)));
    const all = parsed.filter((one) => one !== undefined).map(unmapIp);
    const ip = all.at(-1);
    const name = ip === undefined ? host : this.#nameOf(ip, node, memberIp);
    return {
      memberIp,
      hostName: parsed[0] === undefined && isDnsName(host) ? host : undefined,
      ips: [...new Map(all.map((one) => [one.includes(':'), one])).values()],
      target: port !== 0 && isDnsName(name) ? { name, ip, endpoint: `${name}:${port}` } : undefined,
    };
  }

  /** Returns `<member>.node.<domain>` for the member's own address, and otherwise `<hex IP>.addr.<domain>`. */
  #nameOf(ip: string, node: string, memberIp: string | undefined): string {
    const name = `${node}.node.${this.#domain}`;
    if (memberIp !== undefined && unmapIp(memberIp) === ip && isDnsName(name)) return name;
    return `${Buffer.from(ipToBytes(ip)).toString('hex')}.addr.${this.#domain}`;
  }
}
