/** Masks what differs between two agents that answer alike, and what is different in many answers. */

import type { ConsulDifference } from '../../../scripts/tables/consul-differences.ts';

/** The differences that are masked here, because they are in answers to many requests. */
export const maskedDifferences: readonly ConsulDifference[] = [
  'servers',
  'metadata',
  'outputs',
  'events',
];

/** The service of Consul's servers, which Folkmoot does not have. */
const absentServices = new Set(['consul']);

const masked: Readonly<Record<string, unknown>> = {
  CreateIndex: 0,
  ModifyIndex: 0,
  ContentHash: '<hash>',
  LTime: 0,
  // Events go to all members.
  NodeFilter: '',
  ServiceFilter: '',
  TagFilter: '',
};

/** What a member says of itself. A server says more. */
const ofMember: Readonly<Record<string, unknown>> = { Port: 0, DelegateCur: 0 };
const ofServer = ['ft_fs', 'port', 'raft_vsn', 'wan_join_port'];

/** What a node has as metadata in the recordings. Here that is its tags. */
const ofNode = ['rack'];

/** What checks found is in Folkmoot's own words: that somebody answered, and that nobody did. */
const ofAnswers = /^(?:(?:HTTP )?(?:GET|POST) |TCP connect |dial tcp |gRPC |rpc error: )/i;
const ofSilence =
  /^(?:TTL expired|no report within .*|timed out.*|.*context deadline .*|fork\/exec .*|.* ENOENT)$/i;

/** Replaces identifiers, indexes, addresses of nodes and the wording of checks; sorts what has no order. */
export function comparable(value: unknown): unknown {
  if (typeof value === 'string') return comparableText(value);
  if (Array.isArray(value)) {
    const items = value.filter((item) => !isAbsent(item)).map(comparable);
    const isOrdered = items.some((item) => typeof item === 'object' && keyOf(item) === undefined);
    return isOrdered ? items : items.sort((a, b) => (String(keyOf(a)) < String(keyOf(b)) ? -1 : 1));
  }
  if (typeof value !== 'object' || value === null) return value;
  const isMember = 'DelegateMin' in value;
  const others = isMember ? { ...masked, ...ofMember } : masked;
  const entries = Object.entries(value)
    .filter(([key, item]) => !isAbsent(item) && !absentServices.has(key))
    .map(([key, item]) => {
      if (isMember && key === 'Tags') return [key, memberTags(item as object)];
      if (key === 'Output' && isAlias(value)) return [key, ''];
      return [key, Object.hasOwn(others, key) ? others[key] : comparable(item)];
    });
  return Object.fromEntries(entries);
}

/** Whether a recorded check is one by alias, whose output is in Folkmoot's words. */
function isAlias(check: object): boolean {
  return 'CheckID' in check && String(check.CheckID).includes('alias');
}

function memberTags(tags: object): object {
  const own = Object.entries(tags).filter(([key]) => ![...ofServer, ...ofNode].includes(key));
  return { ...Object.fromEntries(own), id: '<id>', role: 'node' };
}

function isAbsent(item: unknown): boolean {
  if (typeof item !== 'object' || item === null) return false;
  const name = 'ServiceName' in item ? item.ServiceName : 'Service' in item ? item.Service : '';
  return (
    absentServices.has(String(name)) || ('Name' in item && absentServices.has(String(item.Name)))
  );
}

/** What to sort by: checks and members have no order, nor have texts. */
function keyOf(item: unknown): string | undefined {
  if (typeof item !== 'object' || item === null) return String(item);
  if ('CheckID' in item) return String(item.CheckID);
  return 'DelegateMin' in item && 'Name' in item ? String(item.Name) : undefined;
}

const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

function comparableText(text: string): string {
  if (uuid.test(text)) return '<id>';
  if (/^127\.0\.0\.1:\d+$/.test(text)) return '<address>';
  if (ofSilence.test(text)) return '';
  return ofAnswers.test(text) ? '<found>' : text;
}
