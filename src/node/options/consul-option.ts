/** The option `consul`, which makes this node a client agent in the LAN gossip pool of a Consul cluster. */

import { createHash } from 'node:crypto';

import type { ConsulPool } from '../../core/joining/consul-pool.ts';
import type { NoFields } from '../../utils/every-field.ts';
import type { Tags } from '../../model/members/member.ts';
import { optionError } from '../../options/option-error.ts';
import { matching, nullable, string } from '../../options/option-table.ts';
import type { OptionTable, OptionValues } from '../../options/option-table.ts';

/** The type of the option `consul`. */
export interface ConsulMemberInput {
  /** The name of the datacenter, as in the configuration of the Consul agents. */
  readonly datacenter: string;
  /** The network segment, a feature of Consul Enterprise. Default: the default segment. */
  readonly segment?: string | undefined;
  /**
   * The UUID of this node in Consul's catalog. Default: a UUID derived from the datacenter and the node's name, so it
   * stays the same across restarts.
   */
  readonly nodeId?: string | undefined;
}

export interface ConsulMembership {
  readonly pool: ConsulPool;
  /** The tags by which Consul's servers recognise a client agent. */
  readonly tags: Tags;
}

export const consulOptions = {
  datacenter: {
    kind: 'text',
    parse: matching(
      /^[\w-]+$/,
      "Give the name of Consul's datacenter, of letters, digits, - and _, such as 'dc1'.",
    ),
    agent: {
      key: 'consul_datacenter',
      flag: 'consul-datacenter',
      help: 'join the gossip pool of this Consul datacenter as a client',
    },
  },
  segment: {
    kind: 'text',
    initial: '',
    parse: string('Give the name of a network segment.'),
    agent: { key: 'consul_segment', help: 'network segment in that Consul datacenter' },
  },
  nodeId: {
    parse: nullable(
      matching(/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i, 'Give a UUID, or none.'),
    ),
  },
} as const satisfies OptionTable<ConsulMemberInput>;

/** Returns the pool and the tags of a node that has the validated option `consul`. */
export function consulMembership(
  given: OptionValues<typeof consulOptions>,
  nodeName: string,
): ConsulMembership {
  const { datacenter: givenDatacenter, nodeId: givenId, segment, ...uncopied } = given;
  void (uncopied satisfies NoFields);
  // Consul writes these two in lower case.
  const datacenter = givenDatacenter.toLowerCase();
  const nodeId = givenId?.toLowerCase() ?? nodeIdOf(datacenter, nodeName);
  const tags = { ...fixedTags, dc: datacenter, segment, id: nodeId };
  return { pool: { datacenter, segment }, tags: new Map(Object.entries(tags)) };
}

const fixedTags = {
  role: 'node',
  // The versions of Consul's internal RPC protocol, as agents of Consul 1.8 announce them.
  vsn: '2',
  vsn_min: '2',
  vsn_max: '3',
  // Consul 1.16.1 and later add a member to the catalog only if this tag contains a version number.
  build: '1.8.0-folkmoot',
};

const tagNames: ReadonlySet<string> = new Set([...Object.keys(fixedTags), 'dc', 'segment', 'id']);

/**
 * Derives a version 8 UUID (RFC 9562) from the datacenter and the node's name. Different names give different UUIDs.
 * The UUIDs must differ, because Consul agents refuse to join a gossip pool in which two members have the same id.
 */
function nodeIdOf(datacenter: string, nodeName: string): string {
  const digest = createHash('sha256').update(`${datacenter}\0${nodeName}`).digest();
  digest[6] = (digest.readUInt8(6) & 0x0f) | 0x80;
  digest[8] = (digest.readUInt8(8) & 0x3f) | 0x80;
  const hex = digest.toString('hex', 0, 16);
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

/**
 * Adds Consul's tags to the user's tags.
 *
 * @throws FolkmootError `ERR_OPTION` if the user sets one of Consul's tags to a different value.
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

/** Removes Consul's tags from a node's tags, so that only the user's tags remain. */
export function withoutConsulTags(tags: Tags, consul: ConsulMemberInput | undefined): Tags {
  return consul === undefined ? tags : new Map([...tags].filter(([name]) => !tagNames.has(name)));
}
