/**
 * The DNS records of a service, for many responses. Each response draws the records that fit, and a record is encoded
 * when it is first drawn. Its bytes are valid at any position, because its name is only a pointer to the question.
 */

import { randomInteger, shuffle } from '../../utils/random.ts';
import type { Random } from '../../utils/random.ts';
import { addressRecord } from './message.ts';
import type { DnsRecord, Filled, ReadyRecords } from './message.ts';
import { headerBytes, lastPointer, pointerMark, ResponseWriter } from './response-writer.ts';
import type { RankedRecord } from './service-records.ts';

/** Returns the current A and AAAA records of a host name, if this server knows them. */
type LookUp = (host: string) => readonly DnsRecord[];

interface EncodedRecord {
  readonly record: DnsRecord;
  readonly targetIp: string | undefined;
  bytes: Uint8Array | undefined;
  /** The address record for `targetIp`. */
  additionals: readonly Uint8Array[] | undefined;
}

/** The offset of the target name in an SRV record: 2 (name) + 10 (fixed fields) + 6 (priority, weight and port). */
const srvTargetAt = 18;
const recordBytesMax = 1_024;
/** The size of an AAAA record, which is larger than an A record. */
const addressBytesMax = 28;

export class EncodedAnswer {
  readonly records: readonly DnsRecord[];
  /** The records grouped by rank, the preferred group first. Each response shuffles the records within a group. */
  readonly #groups: readonly EncodedRecord[][];
  readonly #bytesMax: number;

  constructor(ranked: readonly RankedRecord[]) {
    const groups = new Map<number, EncodedRecord[]>();
    for (const { record, rank, targetIp } of ranked) {
      if (!groups.has(rank)) groups.set(rank, []);
      groups.get(rank)?.push({ record, targetIp, bytes: undefined, additionals: undefined });
    }
    this.records = ranked.map(({ record }) => record);
    this.#groups = [...groups.values()];
    this.#bytesMax = ranked.reduce((sum, one) => sum + bytesMaxOf(one), 0);
  }

  /** All records in a new order, for an answer in which they follow a CNAME. */
  shuffled(random: Random): readonly DnsRecord[] {
    return this.#groups.flatMap((group) =>
      shuffle(
        group.map(({ record }) => record),
        random,
      ),
    );
  }

  /** The addresses of host names are not cached, because they can change while this service does not. */
  ready(lookUp: LookUp): ReadyRecords {
    return { bytes: this.#bytesMax, fill: (...where) => this.#fill(lookUp, ...where) };
  }

  #fill(lookUp: LookUp, buffer: Buffer, start: number, bytesMax: number, random: Random): Filled {
    let at = start;
    let answers = 0;
    /** For each SRV target, a record that names it, and the offset of that name. */
    const targets = new Map<string, readonly [EncodedRecord, number]>();
    for (const group of this.#groups) {
      for (let index = 0; index < group.length; index += 1) {
        const drawn = draw(group, index, random);
        drawn.bytes ??= encode(drawn.record);
        const end = at + drawn.bytes.length;
        if (end > bytesMax) return { end: at, answers, additionals: 0, isCut: true };
        buffer.set(drawn.bytes, at);
        if (drawn.record.type === 'SRV' && at + srvTargetAt <= lastPointer) {
          targets.set(drawn.record.target, [drawn, at + srvTargetAt]);
        }
        at = end;
        answers += 1;
      }
    }
    let additionals = 0;
    for (const [target, [drawn, targetAt]] of targets) {
      for (const bytes of additionalsOf(drawn, target, lookUp)) {
        if (at + bytes.length > bytesMax) break;
        buffer.set(bytes, at);
        buffer.writeUInt16BE(pointerMark | targetAt, at);
        at += bytes.length;
        additionals += 1;
      }
    }
    return { end: at, answers, additionals, isCut: false };
  }
}

function additionalsOf(srv: EncodedRecord, target: string, lookUp: LookUp): readonly Uint8Array[] {
  if (srv.targetIp === undefined) return lookUp(target).map(encode);
  return (srv.additionals ??= [encode(addressRecord(srv.record, srv.targetIp))]);
}

/** An upper bound for a record with its additional records. A host name can have any number of addresses. */
function bytesMaxOf({ record, targetIp }: RankedRecord): number {
  if (record.type !== 'SRV') return addressBytesMax;
  if (targetIp === undefined) return Infinity;
  return srvTargetAt + record.target.length + 2 + addressBytesMax;
}

/**
 * Picks the next record at random, as one step of a Fisher-Yates shuffle. Shuffling one step at a time saves work when
 * only a few records fit in the response.
 */
function draw(group: EncodedRecord[], index: number, random: Random): EncodedRecord {
  const other = index + randomInteger(random, group.length - index);
  const record = group[other] as EncodedRecord;
  group[other] = group[index] as EncodedRecord;
  group[index] = record;
  return record;
}

/** Encodes a DNS record. Its name is written as a compression pointer to the name in the question. */
function encode(record: DnsRecord): Uint8Array {
  const writer = new ResponseWriter(recordBytesMax);
  writer.point(record.name, headerBytes);
  writer.records([record]);
  // Copy the bytes, because a subarray would keep the writer's whole buffer in memory.
  return new Uint8Array(writer.written);
}
