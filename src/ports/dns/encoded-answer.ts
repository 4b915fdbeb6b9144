/**
 * Encodes the DNS records of a service once, for reuse in many responses. Each response shuffles the records. The bytes
 * of a record are valid at any position, because its name field is only a compression pointer to the question.
 */

import { randomInteger } from '../../model/random.ts';
import type { Random } from '../../model/random.ts';
import type { DnsAnswer, DnsRecord, Filled, ReadyRecords } from './message.ts';
import { headerBytes, lastPointer, pointerMark, ResponseWriter } from './response-writer.ts';

const none: readonly Uint8Array[] = [];

interface EncodedRecord {
  readonly bytes: Uint8Array;
  /**
   * For an SRV record: the A and AAAA records of its target, encoded without their name field. SRV records with the
   * same target share this array.
   */
  readonly additionals: readonly Uint8Array[];
}

/** The offset of the target name in an SRV record: 2 (name) + 10 (fixed fields) + 6 (priority, weight and port). */
const srvTargetAt = 18;
const recordBytesMax = 1_024;

export class EncodedAnswer implements ReadyRecords {
  /** The records grouped by rank, the preferred group first. Each response shuffles the records within a group. */
  readonly #groups: readonly EncodedRecord[][];
  readonly bytes: number;

  /** `rankOf` gives each record a rank. Records with the same rank form one group. */
  constructor(
    { answers, additionals }: Pick<DnsAnswer, 'answers' | 'additionals'>,
    rankOf: (record: DnsRecord) => number,
  ) {
    const byOwner = new Map<string, Uint8Array[]>();
    for (const record of additionals) {
      const known = byOwner.get(record.name) ?? [];
      known.push(encode(record).subarray(2));
      byOwner.set(record.name, known);
    }
    const groups = new Map<number, EncodedRecord[]>();
    let bytes = 0;
    for (const record of answers) {
      const encoded = {
        bytes: encode(record),
        additionals: (record.type === 'SRV' ? byOwner.get(record.target) : undefined) ?? none,
      };
      const group = groups.get(rankOf(record)) ?? [];
      group.push(encoded);
      groups.set(rankOf(record), group);
      bytes += encoded.bytes.length;
    }
    for (const records of byOwner.values()) {
      for (const { length } of records) bytes += 2 + length;
    }
    this.#groups = [...groups.values()];
    this.bytes = bytes;
  }

  /** Writes records between the offsets `start` and `bytesMax`. Records of equal rank are written in random order. */
  fill(buffer: Buffer, start: number, bytesMax: number, random: Random): Filled {
    let at = start;
    let answers = 0;
    /** The key is the list of an SRV target's address records. The value is the offset of the target's name. */
    const targets = new Map<readonly Uint8Array[], number>();
    for (const group of this.#groups) {
      for (let index = 0; index < group.length; index += 1) {
        const record = draw(group, index, random);
        const end = at + record.bytes.length;
        if (end > bytesMax) return { end: at, answers, additionals: 0, isCut: true };
        buffer.set(record.bytes, at);
        if (record.additionals.length > 0 && at + srvTargetAt <= lastPointer) {
          targets.set(record.additionals, at + srvTargetAt);
        }
        at = end;
        answers += 1;
      }
    }
    let additionals = 0;
    for (const [records, target] of targets) {
      for (const record of records) {
        if (at + 2 + record.length > bytesMax) break;
        buffer.writeUInt16BE(pointerMark | target, at);
        buffer.set(record, at + 2);
        at += 2 + record.length;
        additionals += 1;
      }
    }
    return { end: at, answers, additionals, isCut: false };
  }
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
