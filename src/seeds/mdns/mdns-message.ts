/** Builds the mDNS messages for discovery: the query for a cluster's members, and the responses to such queries. */

import { Buffer } from 'node:buffer';

import type { Answer, Question, RecordType } from 'dns-packet';
import { AUTHORITATIVE_ANSWER, encode } from 'dns-packet';

import type { Address } from '../../model/addresses/address.ts';
import { unmapIp } from '../../model/addresses/address.ts';
import { labelBytesMax, serviceName } from './mdns-names.ts';

/** This node, as mDNS announces it to other members. */
export interface MdnsService {
  readonly cluster: string;
  readonly nodeName: string;
  readonly address: Address;
}

/** How long other hosts may cache an answer, in seconds. Serf's agents use the same value. */
const timeToLive = 120;

/** Maximum number of questions that a response repeats from the query. Legacy DNS clients ask only one question. */
const questionsRepeatedMax = 4;

/** Whether two DNS names are equal, ignoring case. */
export function sameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

export function questionOf(name: string, type: RecordType): Buffer {
  return encode({ type: 'query', id: 0, flags: 0, questions: [{ name, type, class: 'IN' }] });
}

/** Returns the records that answer the questions about this service. Other questions are ignored. */
export function answersTo(questions: readonly Question[], service: MdnsService): readonly Answer[] {
  const answers = questions.flatMap((question) => answersToOne(question, service));
  // Each record is sent once, so that repeating a question does not make the response larger.
  return [
    ...new Map(answers.map((one) => [`${one.type} ${one.name.toLowerCase()}`, one])).values(),
  ];
}

/**
 * Encodes a response. For a legacy client (RFC 6762, section 6.7), pass the id and the questions of its query as
 * `legacy`. Such a client expects the response to repeat them.
 */
export function responseOf(
  answers: readonly Answer[],
  legacy: { readonly id: number; readonly questions: readonly Question[] } | undefined,
): Buffer {
  return encode({
    type: 'response',
    id: legacy?.id ?? 0,
    flags: AUTHORITATIVE_ANSWER,
    questions: (legacy?.questions ?? [])
      .slice(0, questionsRepeatedMax)
      .map(({ name, type }) => ({ name, type, class: 'IN' })),
    answers: [...answers],
  });
}

function answersToOne({ name, type }: Question, service: MdnsService): readonly Answer[] {
  const all = serviceName(service.cluster);
  const instance = instanceName(service);
  // Clients may ask for the type `ANY`, although the TypeScript types of dns-packet do not list it.
  const isAny = ['PTR', 'ANY'].includes(type);
  const ttl = timeToLive;
  if (sameName(name, '_services._dns-sd._udp.local') && isAny) {
    return [{ type: 'PTR', name, ttl, data: all }];
  }
  if (sameName(name, all) && isAny) {
    return [{ type: 'PTR', name: all, ttl, data: instance }, ...instanceRecords(service)];
  }
  if (!sameName(name, instance)) return [];
  // Answer a PTR question with all records, because Serf's agents use PTR to ask for any missing record.
  return instanceRecords(service).filter((record) => isAny || record.type === type);
}

/** Returns an instance's DNS records. Do not reorder the records, because Serf's agents rely on this order. */
function instanceRecords(service: MdnsService): readonly Answer[] {
  const { cluster, address } = service;
  const name = instanceName(service);
  const ip = unmapIp(address.ip);
  const ttl = timeToLive;
  // Use the instance name as the SRV target, not the machine's real host name. The real host name may resolve to a
  // different address, and may belong to another mDNS responder.
  const data = { port: address.port, target: name, priority: 10, weight: 1 };
  return [
    { type: 'SRV', name, ttl, data },
    { type: ip.includes(':') ? 'AAAA' : 'A', name, ttl, data: ip },
    { type: 'TXT', name, ttl, data: [`Serf '${cluster}' cluster`] },
  ];
}

/** Builds this node's mDNS instance name. As in Serf, each dot starts a new label. Long labels are truncated. */
function instanceName({ cluster, nodeName }: MdnsService): string {
  const labels = nodeName.split('.').filter((label) => label !== '');
  return [...labels.map(cutLabel), serviceName(cluster)].join('.');
}

function cutLabel(label: string): string {
  let cut = label;
  while (Buffer.byteLength(cut) > labelBytesMax) cut = Array.from(cut).slice(0, -1).join('');
  return cut;
}
