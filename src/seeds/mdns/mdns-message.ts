/**
 * Builds the mDNS messages of discovery: the question for a cluster's members, and the answers to
 * such questions.
 */

import { Buffer } from 'node:buffer';

import type { Answer, Question, RecordType } from 'dns-packet';
import { AUTHORITATIVE_ANSWER, encode } from 'dns-packet';

import type { Address } from '../../model/address.ts';
import { unmapIp } from '../../model/address.ts';
import { labelBytesMax, serviceName } from './mdns-names.ts';

/** A member that others can discover. */
export interface MdnsService {
  readonly cluster: string;
  readonly nodeName: string;
  readonly address: Address;
}

/** How long others may cache an answer, in seconds. Serf's agents use the same value. */
const timeToLive = 120;

/** Maximum number of questions that a response repeats. A simple querier sends only one. */
const questionsRepeatedMax = 4;

/** DNS names are case-insensitive. */
export function sameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

export function questionOf(name: string, type: RecordType): Buffer {
  return encode({ type: 'query', id: 0, flags: 0, questions: [{ name, type, class: 'IN' }] });
}

/** The answers to those questions that are about this service. */
export function answersTo(questions: readonly Question[], service: MdnsService): readonly Answer[] {
  const answers = questions.flatMap((question) => answersToOne(question, service));
  // Each record is sent once, so that repeating a question does not make the response larger.
  return [
    ...new Map(answers.map((one) => [`${one.type} ${one.name.toLowerCase()}`, one])).values(),
  ];
}

/**
 * `legacy` has the id and questions of a simple querier (RFC 6762, section 6.7), which expects the response to repeat
 * them.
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
  // The package's type lacks `ANY`, but such questions do occur.
  const isAny = ['PTR', 'ANY'].includes(type);
  const ttl = timeToLive;
  if (sameName(name, '_services._dns-sd._udp.local') && isAny) {
    return [{ type: 'PTR', name, ttl, data: all }];
  }
  if (sameName(name, all) && isAny) {
    return [{ type: 'PTR', name: all, ttl, data: instance }, ...instanceRecords(service)];
  }
  if (!sameName(name, instance)) return [];
  // Serf's agents ask for PTR when a record is missing.
  return instanceRecords(service).filter((record) => isAny || record.type === type);
}

/** The records are in the same order as those of Serf's agents, which process them in sequence. */
function instanceRecords(service: MdnsService): readonly Answer[] {
  const { cluster, address } = service;
  const name = instanceName(service);
  const ip = unmapIp(address.ip);
  const ttl = timeToLive;
  // The instance also serves as host name. The machine's own host name may have another address,
  // and may be answered by another program.
  const data = { port: address.port, target: name, priority: 10, weight: 1 };
  return [
    { type: 'SRV', name, ttl, data },
    { type: ip.includes(':') ? 'AAAA' : 'A', name, ttl, data: ip },
    { type: 'TXT', name, ttl, data: [`Serf '${cluster}' cluster`] },
  ];
}

/** Dots in a node's name separate labels, as in Serf. Labels that are too long are cut. */
function instanceName({ cluster, nodeName }: MdnsService): string {
  const labels = nodeName.split('.').filter((label) => label !== '');
  return [...labels.map(cutLabel), serviceName(cluster)].join('.');
}

function cutLabel(label: string): string {
  let cut = label;
  while (Buffer.byteLength(cut) > labelBytesMax) cut = Array.from(cut).slice(0, -1).join('');
  return cut;
}
