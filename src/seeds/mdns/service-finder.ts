/** Combines mDNS answers into the addresses of a cluster's members. */

import type { Answer, Packet, RecordType } from 'dns-packet';

import type { Address } from '../../model/addresses/address.ts';
import { parseIp } from '../../model/addresses/address.ts';

export interface Found {
  readonly addresses: readonly Address[];
  /** The DNS records that the answers did not include, and that still have to be requested. */
  readonly missing: readonly { readonly name: string; readonly type: RecordType }[];
}

interface Instance {
  readonly name: string;
  host: string | undefined;
  port: number;
  isReported: boolean;
  /** The record types that have already been requested. Each type is requested only once. */
  readonly asked: Set<RecordType>;
}

/** Collects the answers to one search. Names are kept in lower case. */
export class ServiceFinder {
  readonly #service: string;
  readonly #namesMax: number;
  readonly #instances = new Map<string, Instance>();
  readonly #hosts = new Map<string, string>();

  constructor(service: string, namesMax: number) {
    this.#service = service.toLowerCase();
    this.#namesMax = namesMax;
  }

  read({ answers = [], additionals = [] }: Packet): Found {
    const touched = new Set<Instance>();
    for (const answer of [...answers, ...additionals]) {
      const instance = this.#take(answer);
      if (instance !== undefined) touched.add(instance);
    }
    const addresses: Address[] = [];
    for (const instance of this.#instances.values()) {
      const address = instance.isReported ? undefined : this.#addressOf(instance);
      if (address === undefined) continue;
      instance.isReported = true;
      addresses.push(address);
    }
    return { addresses, missing: [...touched].flatMap((instance) => this.#missing(instance)) };
  }

  #take(answer: Answer): Instance | undefined {
    const name = answer.name.toLowerCase();
    if (answer.type === 'A' || answer.type === 'AAAA') this.#keepHost(name, answer.data);
    if (answer.type === 'PTR' && name === this.#service) return this.#instance(answer.data);
    if (answer.type !== 'SRV') return undefined;
    const instance = this.#instance(name);
    if (instance === undefined) return undefined;
    instance.host = answer.data.target.toLowerCase();
    instance.port = answer.data.port;
    return instance;
  }

  #instance(text: string): Instance | undefined {
    const name = text.toLowerCase();
    const known = this.#instances.get(name);
    if (known !== undefined) return known;
    const isOfService = name.endsWith(`.${this.#service}`);
    if (!isOfService || this.#instances.size >= this.#namesMax) return undefined;
    const instance: Instance = {
      name,
      host: undefined,
      port: 0,
      isReported: false,
      asked: new Set(),
    };
    this.#instances.set(name, instance);
    return instance;
  }

  #keepHost(name: string, text: string): void {
    const ip = parseIp(text);
    // Skip link-local addresses, because they are unusable without knowing their network interface.
    if (ip === undefined || ip.startsWith('fe80:')) return;
    if (this.#hosts.has(name) || this.#hosts.size < this.#namesMax) this.#hosts.set(name, ip);
  }

  #addressOf({ host, port }: Instance): Address | undefined {
    const ip = host === undefined ? undefined : this.#hosts.get(host);
    return ip === undefined || port === 0 ? undefined : { ip, port };
  }

  #missing({ name, host, isReported, asked }: Instance): Found['missing'] {
    if (isReported) return [];
    const wanted =
      host === undefined
        ? [{ name, type: 'SRV' as const }]
        : [
            { name: host, type: 'A' as const },
            { name: host, type: 'AAAA' as const },
          ];
    const unasked = wanted.filter(({ type }) => !asked.has(type));
    for (const { type } of unasked) asked.add(type);
    return unasked;
  }
}
