/** Answers DNS queries about members and services from the current state. */

import { parseIp, unmapIp } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import { randomInteger } from '../../utils/random.ts';
import { isServiceName } from '../../model/services/service.ts';
import type { Registry, ServiceInstance } from '../../registry/api.ts';
import { perList } from '../../registry/lookup/per-list.ts';
import { AnswerCache } from './answer-cache.ts';
import { isDnsName, reversedIp, targetOf } from './dns-name.ts';
import type { ServiceTarget, Target } from './dns-name.ts';
import { InstanceGroup } from './instance-group.ts';
import { InstanceAddresses } from './instance-addresses.ts';
import type { Addresses } from './instance-addresses.ts';
import type { MemberNames } from './member-names.ts';
import { addressRecord, classIn, recordTypes, refusal } from './message.ts';
import type { DnsAnswer, DnsQuestion, DnsRecord, Named, Rcode } from './message.ts';
import { EncodedAnswer } from './encoded-answer.ts';
import { addressRecords, srvRecords } from './service-records.ts';

export interface ZoneOptions {
  /** The domains to answer for, in lower case, such as `folkmoot` and `consul`. */
  readonly domains: readonly string[];
  /** The cluster's name in DNS queries, such as `dc1` in `web.service.dc1.consul`. */
  readonly datacenter: string;
  /** How long resolvers may cache an answer, in seconds. */
  readonly ttl: number;
}

/** The members and services from which a DNS query is answered. */
export interface ZoneSource {
  readonly self: Member;
  readonly members: MemberNames;
  readonly resolve: Registry['resolve'];
  readonly services: () => Iterable<string>;
  /** All instances of a service, healthy or not. The array is replaced only when an instance changes. */
  readonly listed: (service: string) => readonly ServiceInstance[];
  /** The current time, in milliseconds since the Unix epoch. */
  readonly now: number;
}

/** Maximum number of CNAME records that are followed for one query. */
const aliasesMax = 4;
const followedTypes: ReadonlySet<number> = new Set([
  recordTypes.A,
  recordTypes.AAAA,
  recordTypes.ANY,
]);

/** The records of an existing name that have the requested type. */
interface Found {
  readonly records: readonly DnsRecord[];
  readonly additionals?: readonly DnsRecord[];
  /** The same records, if each response shuffles them. */
  readonly encoded?: EncodedAnswer;
}

interface Asked {
  readonly question: DnsQuestion;
  readonly domain: string;
  readonly source: ZoneSource;
}

/**
 * The empty result for a name that has subdomains, but no records of its own. NXDOMAIN would be wrong for such a name.
 * NXDOMAIN tells resolvers that the subdomains do not exist either (RFC 8020).
 */
const parent: Found = { records: [] };

const groupOf = perList((instances: readonly ServiceInstance[]) => new InstanceGroup(instances));

export class Zone {
  readonly #options: ZoneOptions;
  /** Domains can be nested, so the longest comes first. */
  readonly #domains: readonly string[];
  readonly #addresses: ReadonlyMap<string, InstanceAddresses>;
  readonly #cache = new AnswerCache();
  /** For each list of a service's instances, those that `resolve` returns. A change of the service replaces the list. */
  readonly #offered = new WeakMap<readonly ServiceInstance[], InstanceGroup>();

  constructor(options: ZoneOptions) {
    this.#options = options;
    this.#domains = options.domains.toSorted((a, b) => b.length - a.length);
    this.#addresses = new Map(options.domains.map((one) => [one, new InstanceAddresses(one)]));
  }

  answer(question: DnsQuestion, source: ZoneSource): DnsAnswer {
    const name = question.name.toLowerCase();
    if (question.class !== classIn) return refusal('REFUSED');
    const ip = reversedIp(name);
    if (ip !== undefined) return this.#reverse(question, ip, source);
    const domain = this.#domainOf(name);
    if (domain === undefined) return refusal('REFUSED');
    const target = targetOf(name.slice(0, -domain.length - 1));
    const asked = { question, domain, source };
    const found = name === domain ? this.#apex(asked) : this.#find(target, asked);
    if (found === undefined) return this.#none('NXDOMAIN', domain, source);
    const { records, additionals = [], encoded } = found;
    if (records.length === 0) return this.#none('NOERROR', domain, source);
    return {
      rcode: 'NOERROR',
      isAuthoritative: true,
      answers: this.#followed(records, question.type, source),
      authorities: [],
      additionals,
      ...(encoded && { ready: encoded.ready((host) => this.#addressesOfHost(host, source)) }),
    };
  }

  /** Appends the known records of a CNAME's target, because stub resolvers do not follow a CNAME on their own. */
  #followed(records: readonly DnsRecord[], type: number, source: ZoneSource): readonly DnsRecord[] {
    if (!followedTypes.has(type)) return records;
    let chain = records;
    for (let count = 0; count < aliasesMax; count += 1) {
      const last = chain.at(-1);
      if (last?.type !== 'CNAME') break;
      const name = last.target.toLowerCase();
      if (chain.some((record) => record.name.toLowerCase() === name)) break;
      chain = chain.concat(this.#recordsOf(last.target, type, source));
    }
    return chain;
  }

  /** Looks up the A and AAAA records for an SRV target that is a host name. */
  #addressesOfHost(name: string, source: ZoneSource): readonly DnsRecord[] {
    return [recordTypes.A, recordTypes.AAAA]
      .flatMap((type) => this.#followed(this.#recordsOf(name, type, source), type, source))
      .filter((record) => record.type !== 'CNAME');
  }

  /** Looks up the target of a CNAME or SRV record. Finds nothing outside this server's domains. */
  #recordsOf(name: string, type: number, source: ZoneSource): readonly DnsRecord[] {
    const lower = name.toLowerCase();
    const domain = this.#domainOf(lower);
    if (domain === undefined) return [];
    const asked = { question: { name, type, class: classIn }, domain, source };
    const found = this.#find(targetOf(lower.slice(0, -domain.length - 1)), asked);
    return found?.encoded?.shuffled(Math.random) ?? found?.records ?? [];
  }

  #find(target: Target, asked: Asked): Found | undefined {
    const { question, source } = asked;
    const named = { name: question.name, ttl: this.#options.ttl };
    switch (target.kind) {
      case 'service':
        return this.#service(target, asked);
      case 'node': {
        if (!this.#isHere(target.where)) return undefined;
        const { members } = source;
        const member = members.get(target.name);
        if (member === undefined) return members.isParent(target.name) ? parent : undefined;
        return wanted(question, [addressRecord(named, member.ip), ...tags(named, member)]);
      }
      case 'address':
        return this.#isHere(target.where)
          ? wanted(question, [addressRecord(named, target.ip)])
          : undefined;
      case 'server':
        return wanted(question, [addressRecord(named, source.self.ip)]);
      case 'between':
        return this.#isHere(target.where) || this.#isAny(source, target.where) ? parent : undefined;
      case 'nothing':
        return undefined;
      default:
        return target satisfies never;
    }
  }

  #service(target: ServiceTarget, asked: Asked): Found | undefined {
    const { question, source } = asked;
    const { service, tag, isTagOptional = false, where } = target;
    const key = `${question.type} ${question.name.toLowerCase()}`;
    const basis = { instances: source.listed(service), moves: source.members.moves };
    const cached = this.#cache.get(key, basis);
    if (cached !== undefined) return foundIn(cached, question);
    const all = this.#within(this.#offeredOf(service, source), where);
    const tagged = all.withTag(tag);
    const instances = tagged.length === 0 && isTagOptional ? all.instances : tagged;
    if (instances.length === 0) return this.#isParent(target, all, source) ? parent : undefined;
    const answer = this.#answerFor(instances, asked);
    this.#cache.set(key, basis, answer);
    return foundIn(answer, question);
  }

  #offeredOf(service: string, source: ZoneSource): InstanceGroup {
    const listed = source.listed(service);
    if (!isServiceName(service) || listed.length === 0) return InstanceGroup.empty;
    return this.#offered.getOrInsertComputed(
      listed,
      () => new InstanceGroup(source.resolve(service)),
    );
  }

  #answerFor(
    instances: readonly ServiceInstance[],
    { question, domain, source }: Asked,
  ): EncodedAnswer {
    const { name, type } = question;
    const queried = name.toLowerCase();
    const addresses = this.#addresses.get(domain) as InstanceAddresses;
    const addressesOf = (instance: ServiceInstance): Addresses =>
      addresses.of(instance, source.members.get(instance.node)?.ip, queried);
    const recordsOf = type === recordTypes.SRV ? srvRecords : addressRecords;
    const ranked = recordsOf(instances, { name, ttl: this.#options.ttl }, addressesOf);
    return new EncodedAnswer(ranked.filter(({ record }) => isWanted(record, type)));
  }

  /** Whether a name has subdomains. For example, `b.web.service` is the parent of `a.b.web.service`. */
  #isParent(
    { service, tag, where }: ServiceTarget,
    offered: InstanceGroup,
    source: ZoneSource,
  ): boolean {
    if (tag !== undefined) return offered.hasTagBelow(tag);
    if (!service.startsWith('_')) return false;
    const isProtocol = service === '_tcp' || service === '_udp';
    return this.#isAny(source, where, isProtocol ? undefined : service.slice(1));
  }

  /** Whether any service has an instance there, healthy or not, that has the tag. */
  #isAny(source: ZoneSource, where: string | undefined, tag?: string): boolean {
    return [...source.services()].some(
      (name) => this.#within(groupOf(source.listed(name)), where).withTag(tag).length > 0,
    );
  }

  #apex({ question, domain, source }: Asked): Found {
    const { ttl } = this.#options;
    const name = `ns.${domain}`;
    return {
      ...wanted(question, [
        { ...this.#start(domain, source), name: question.name },
        { name: question.name, ttl, type: 'NS', target: name },
      ]),
      additionals: [addressRecord({ name, ttl }, source.self.ip)],
    };
  }

  #reverse(question: DnsQuestion, ip: string, source: ZoneSource): DnsAnswer {
    const [domain = ''] = this.#options.domains;
    const names = ownersOf(ip, domain, source);
    if (names.length === 0) return refusal('NXDOMAIN');
    const isAsked = question.type === recordTypes.PTR || question.type === recordTypes.ANY;
    const named = { name: question.name, ttl: this.#options.ttl };
    const records = names.map((target) => ({ ...named, type: 'PTR', target }) as const);
    return { ...refusal('NOERROR'), isAuthoritative: true, answers: isAsked ? records : [] };
  }

  #none(rcode: Rcode, domain: string, source: ZoneSource): DnsAnswer {
    const authorities = [this.#start(domain, source)];
    return { rcode, isAuthoritative: true, answers: [], authorities, additionals: [] };
  }

  #start(domain: string, { now }: ZoneSource): DnsRecord {
    const { ttl } = this.#options;
    return {
      name: domain,
      ttl,
      type: 'SOA',
      primary: `ns.${domain}`,
      contact: `hostmaster.${domain}`,
      serial: Math.floor(now / 1_000) % 2 ** 32,
      refresh: 3_600,
      retry: 600,
      expire: 86_400,
      minimum: ttl,
    };
  }

  #isHere(where: string | undefined): boolean {
    return where === undefined || where === this.#options.datacenter;
  }

  #within(group: InstanceGroup, where: string | undefined): InstanceGroup {
    return where === undefined || this.#isHere(where) ? group : group.inZone(where);
  }

  /** The longest configured domain that is a suffix of `name`. */
  #domainOf(name: string): string | undefined {
    return this.#domains.find((one) => name === one || name.endsWith(`.${one}`));
  }
}

/** DNS allows only one CNAME record per name, so each response draws one. */
function foundIn(encoded: EncodedAnswer, { name }: DnsQuestion): Found {
  const { records } = encoded;
  if (records[0]?.type !== 'CNAME') return { records, encoded };
  const alias = records[randomInteger(Math.random, records.length)] as DnsRecord;
  return { records: [{ ...alias, name }] };
}

function wanted({ type }: DnsQuestion, records: readonly DnsRecord[]): Found {
  return { records: records.filter((record) => isWanted(record, type)) };
}

function isWanted(record: DnsRecord, type: number): boolean {
  return type === recordTypes.ANY || type === recordTypes[record.type] || record.type === 'CNAME';
}

/** Finds the names for a reverse look-up of `ip`. A member's name takes precedence over the names of services. */
function ownersOf(ip: string, domain: string, source: ZoneSource): readonly string[] {
  const { members, services, listed } = source;
  const nameOf = ({ name }: Member): string => `${name}.node.${domain}`;
  const member = members.find((one) => unmapIp(one.ip) === ip && isDnsName(nameOf(one)));
  if (member !== undefined) return [nameOf(member)];
  // An IPv6 address has many spellings, so normalise it before comparing. An IPv4 address has just one spelling.
  const isThere = ({ address }: ServiceInstance): boolean =>
    address === ip || (address.includes(':') && parseIp(address) === ip);
  return [...services()]
    .filter((name) => listed(name).some(isThere))
    .map((name) => `${name}.service.${domain}`)
    .filter(isDnsName);
}

/** The tags of a member as TXT records, one for each tag. */
function tags(named: Named, member: Member): readonly DnsRecord[] {
  return [...member.tags].map(([key, value]) => ({
    ...named,
    type: 'TXT',
    texts: [`${key}=${value}`],
  }));
}
