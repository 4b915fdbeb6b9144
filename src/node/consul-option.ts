/** The option `consul`: membership in the LAN pool of a Consul cluster, as one of its client agents. */

import { createHash } from 'node:crypto';

import type { ConsulPool } from '../core/consul-pool.ts';
import type { Tags } from '../model/member.ts';
import { optionError, refuseUnknown } from './option-values.ts';

export interface ConsulMemberInput {
  /** The datacenter, as the configuration of Consul's agents names it. */
  readonly datacenter: string;
  /** The network segment, which only Consul Enterprise has. Default: the default one. */
  readonly segment?: string | undefined;
  /**
   * The UUID by which Consul's catalog knows this node. Default: one that follows from the datacenter and the
   * name, so that a node has the same after each start, without a file.
   */
  readonly nodeId?: string | undefined;
}

export interface ConsulMembership {
  readonly pool: ConsulPool;
  /** The tags by which Consul's servers know a client agent. */
  readonly tags: Tags;
}

/**
 * Validates the option.
 *
 * @throws FolkmootError `ERR_OPTION`
 */
export function parseConsul(input: unknown, nodeName: string): ConsulMembership {
  if (typeof input !== 'object' || input === null) {
    throw optionError('consul', input, "Give an object such as { datacenter: 'dc1' }.");
  }
  refuseUnknown('consul', input, ['datacenter', 'segment', 'nodeId']);
  const given = new Map<string, unknown>(Object.entries(input));
  const datacenter = parseDatacenter(given.get('datacenter'));
  const segment = given.get('segment') ?? '';
  if (typeof segment !== 'string') {
    throw optionError('consul.segment', segment, 'Give the name of a network segment.');
  }
  const nodeId = parseNodeId(given.get('nodeId') ?? nodeIdOf(datacenter, nodeName));
  const tags = { ...fixedTags, dc: datacenter, segment, id: nodeId };
  return { pool: { datacenter, segment }, tags: new Map(Object.entries(tags)) };
}

const fixedTags = {
  role: 'node',
  // The versions of the RPC between Consul's agents, as those of 1.8 announce them.
  vsn: '2',
  vsn_min: '2',
  vsn_max: '3',
  // From Consul 1.16.1 on, a member without a version number in this tag never enters the catalog.
  build: '1.8.0-folkmoot',
};

const tagNames: ReadonlySet<string> = new Set([...Object.keys(fixedTags), 'dc', 'segment', 'id']);

/** Consul writes the names of datacenters in lower case, whatever its configuration has. */
function parseDatacenter(input: unknown): string {
  const datacenter = typeof input === 'string' ? input.toLowerCase() : '';
  if (/^[a-z0-9_-]+$/.test(datacenter)) return datacenter;
  const remedy =
    "Give the name of Consul's datacenter, of letters, digits, - and _, such as 'dc1'.";
  throw optionError('consul.datacenter', input, remedy);
}

function parseNodeId(input: unknown): string {
  const id = typeof input === 'string' ? input.toLowerCase() : '';
  if (/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.test(id)) return id;
  throw optionError('consul.nodeId', input, 'Give a UUID, or none.');
}

/**
 * A UUID of version 8 (RFC 9562) from a digest. Names are unique in a pool, so these are too: Consul's agents
 * refuse to join a pool in which two members have the same.
 */
function nodeIdOf(datacenter: string, nodeName: string): string {
  const digest = createHash('sha256').update(`${datacenter}\0${nodeName}`).digest();
  digest[6] = (digest.readUInt8(6) & 0x0f) | 0x80;
  digest[8] = (digest.readUInt8(8) & 0x3f) | 0x80;
  const hex = digest.toString('hex', 0, 16);
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

/**
 * Adds Consul's tags to the user's own.
 *
 * @throws FolkmootError `ERR_OPTION` if one of the user's has the name of one of Consul's, and another value.
 */
export function withConsulTags(own: Tags, consul: ConsulMembership | undefined): Tags {
  if (consul === undefined) return own;
  for (const [name, value] of consul.tags) {
    const given = own.get(name);
    if (given === undefined || given === value) continue;
    const remedy = `Consul's servers read the tag ${name}, which is '${value}' on this node: give yours another name.`;
    throw optionError(`tags.${name}`, given, remedy);
  }
  return new Map([...own, ...consul.tags]);
}

/** The user's own tags among those of a node. */
export function withoutConsulTags(tags: Tags, consul: ConsulMemberInput | undefined): Tags {
  return consul === undefined ? tags : new Map([...tags].filter(([name]) => !tagNames.has(name)));
}
