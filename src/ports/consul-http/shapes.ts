/** Members and services in Consul's JSON format. Fields are in Consul's order, to ease comparison with Consul. */

import { createHash } from 'node:crypto';
import { isIP } from 'node:net';

import { unmapIp } from '../../model/addresses/address.ts';
import type { NoFields } from '../../utils/every-field.ts';
import type { Member, MemberStatus, Tags } from '../../model/members/member.ts';
import type { TaggedAddress } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { capabilityKey } from '../../catalogue/capability.ts';
import type { OutputCache } from './output-cache.ts';

export interface ShapeContext {
  readonly datacenter: string;
  /** Looks up a member by name. Returns `undefined` if the member is no longer in the member list. */
  readonly member: (name: string) => Member | undefined;
  /** Returns the record that holds a node's own checks and maintenance mode. `undefined` if the node has no record. */
  readonly nodeRecord: (name: string) => ServiceInstance | undefined;
  /**
   * Whether a failed member's services are still listed. The registry keeps these services in two cases: the member is
   * restarting, or many members have failed at once.
   */
  readonly hasStaleServices: (name: string) => boolean;
  readonly index: (key: string) => number;
  /** Returns the blocking-query index of an instance. The result stays the same for the same instance object. */
  readonly indexOf: (instance: ServiceInstance) => number;
  readonly own: OutputCache;
  /** Whether the reader is on another machine and has no token. */
  readonly isForStranger?: boolean;
}

/** The Consul version that this server reports. Clients use it to decide which features they may use. */
export const consulVersion = '1.8.7';

const statusNumbers: Readonly<Record<MemberStatus, number>> = {
  alive: 1,
  suspect: 1,
  leaving: 2,
  left: 3,
  failed: 4,
};

/**
 * A member in the format of `agent/members`. Consul's clients expect tags such as `role` and `dc`. If the member lacks
 * such a tag, the result shows the value that a Consul client agent would have.
 */
export function memberShape(member: Member, datacenter: string): object {
  const { name, ip, port, tags, status, versions } = member;
  const consul = {
    acls: '0',
    build: `${consulVersion}:`,
    dc: datacenter,
    id: nodeId(member),
    role: 'node',
    segment: '',
    vsn: '2',
    vsn_max: '3',
    vsn_min: '2',
  };
  return {
    Name: name,
    Addr: unmapIp(ip),
    Port: port,
    Tags: { ...consul, ...ownTags(tags) },
    Status: statusNumbers[status],
    ProtocolMin: versions.protocolMin,
    ProtocolMax: versions.protocolMax,
    ProtocolCur: versions.protocolCurrent,
    DelegateMin: versions.delegateMin,
    DelegateMax: versions.delegateMax,
    DelegateCur: versions.delegateCurrent,
  };
}

/** Spares the instances of a member one hash each. An entry ends with the member's record. */
const derivedIds = new WeakMap<object, string>();

/** The ID of a node: its tag `id`, or else a UUID derived from its name. Every agent computes the same ID. */
export function nodeId(member: Pick<Member, 'name' | 'tags'>): string {
  const own = member.tags.get('id') ?? '';
  if (/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.test(own)) return own;
  const id = derivedIds.get(member) ?? uuidOf(member.name);
  derivedIds.set(member, id);
  return id;
}

function uuidOf(text: string): string {
  const digits = createHash('sha256').update(text).digest('hex');
  const parts = [digits.slice(0, 8), digits.slice(8, 12), `4${digits.slice(13, 16)}`];
  return [...parts, `8${digits.slice(17, 20)}`, digits.slice(20, 32)].join('-');
}

function addressesOf(member: Member): Readonly<Record<string, string>> {
  const ip = unmapIp(member.ip);
  return ip.includes(':')
    ? { lan: ip, lan_ipv6: ip, wan: ip, wan_ipv6: ip }
    : { lan: ip, lan_ipv4: ip, wan: ip, wan_ipv4: ip };
}

/** The metadata of a node: its tags, plus the metadata entry that Consul adds to every node. */
export function metaOf(tags: Tags): Readonly<Record<string, string>> {
  return { 'consul-network-segment': '', ...ownTags(tags) };
}

/** The tags of a member, without the registry's internal tag. The internal tag changes with each restart. */
function ownTags(tags: Tags): Readonly<Record<string, string>> {
  return Object.fromEntries([...tags].filter(([key]) => key !== capabilityKey));
}

export function nodeShape(member: Member, { datacenter, index }: ShapeContext) {
  return {
    ID: nodeId(member),
    Node: member.name,
    Address: unmapIp(member.ip),
    Datacenter: datacenter,
    TaggedAddresses: addressesOf(member),
    Meta: metaOf(member.tags),
    ...indexes(index(`node/${member.name}`)),
  };
}

export function indexes(index: number) {
  return { CreateIndex: index, ModifyIndex: index };
}

interface ServiceAddress {
  readonly Address: string;
  readonly Port: number;
}

/** The `TaggedAddresses` of a service. As in Consul, the `lan_…` and `wan_…` entries default to the service's IP. */
function taggedAddressesOf(
  place: TaggedAddress,
  given: ServiceInstance['taggedAddresses'],
): Readonly<Record<string, ServiceAddress>> | undefined {
  const version = isIP(place.address);
  const derived =
    version === 0 ? {} : { [`lan_ipv${version}`]: place, [`wan_ipv${version}`]: place };
  const all = Object.entries({ ...derived, ...given })
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([tag, one]) => [tag, { Address: one.address, Port: one.port }] as const);
  return all.length === 0 ? undefined : Object.fromEntries(all);
}

function weightsOf(weight: number, warningWeight: number | undefined) {
  const Passing = Math.max(1, Math.round(weight));
  return { Passing, Warning: Math.ceil(warningWeight ?? Passing) };
}

/** The fields that Consul's format lacks, or shows with the node or as checks. */
type NotInService =
  | 'node'
  | 'address'
  | 'zone'
  | 'restartGraceMs'
  | 'epoch'
  | 'version'
  | 'time'
  | 'mode'
  | 'checks'
  | 'status'
  | 'nodeStatus'
  | 'nodeHealth'
  | 'isStale'
  | 'isLongGone'
  | 'isTimedOut'
  | 'maintenanceReason'
  | 'nodeMaintenanceReason';

/** An instance in the format of `agent/services`. The other formats are made from this one. */
export function agentServiceShape(instance: Omit<ServiceInstance, NotInService>) {
  const { id, service, tags, meta, port, weight, ...optional } = instance;
  const {
    givenAddress = '',
    taggedAddresses,
    warningWeight,
    enableTagOverride,
    ...unshown
  } = optional;
  void (unshown satisfies NoFields);
  const TaggedAddresses = taggedAddressesOf({ address: givenAddress, port }, taggedAddresses);
  return {
    ID: id,
    Service: service,
    Tags: tags,
    Meta: meta,
    Port: port,
    Address: givenAddress,
    ...(TaggedAddresses !== undefined && { TaggedAddresses }),
    Weights: weightsOf(weight, warningWeight),
    EnableTagOverride: enableTagOverride ?? false,
  };
}

const noProxy = { MeshGateway: {}, Expose: {} };

/** An instance in the format of `catalog/service`. */
export function catalogServiceShape(instance: ServiceInstance, context: ShapeContext) {
  const member = context.member(instance.node);
  const { ID, Service, Tags, Address, Port, ...details } = agentServiceShape(instance);
  const { TaggedAddresses, Weights, Meta, EnableTagOverride, ...unshown } = details;
  void (unshown satisfies NoFields);
  return {
    ID: nodeId(member ?? { name: instance.node, tags: new Map() }),
    Node: instance.node,
    Address: member === undefined ? instance.address : unmapIp(member.ip),
    Datacenter: context.datacenter,
    TaggedAddresses: member === undefined ? {} : addressesOf(member),
    NodeMeta: metaOf(member?.tags ?? new Map()),
    ServiceKind: '',
    ServiceID: ID,
    ServiceName: Service,
    ServiceTags: Tags,
    ServiceAddress: Address,
    ...(TaggedAddresses !== undefined && { ServiceTaggedAddresses: TaggedAddresses }),
    ServiceWeights: Weights,
    ServiceMeta: Meta,
    ServicePort: Port,
    ServiceEnableTagOverride: EnableTagOverride,
    ServiceProxy: noProxy,
    ServiceConnect: {},
    ...indexes(context.indexOf(instance)),
  };
}

/** An instance in the format of `health/service` and `catalog/node`. This format shows empty metadata as `null`. */
export function nodeServiceShape(instance: ServiceInstance, context: ShapeContext) {
  const { Meta, Port, Weights, EnableTagOverride, Address, TaggedAddresses, ...names } =
    agentServiceShape(instance);
  return {
    ...names,
    Address,
    ...(TaggedAddresses !== undefined && { TaggedAddresses }),
    Meta: Object.keys(Meta).length === 0 ? null : Meta,
    Port,
    Weights,
    EnableTagOverride,
    Proxy: noProxy,
    Connect: {},
    ...indexes(context.indexOf(instance)),
  };
}
