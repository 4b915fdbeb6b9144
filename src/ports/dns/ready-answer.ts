/**
 * The encoded DNS records of a service, which can be sent many times, each time in random order. Each record's name is
 * a compression pointer to the question, so the record has the same bytes in every response.
 */

import { randomInteger } from '../../model/random.ts';
import type { Random } from '../../model/random.ts';
import type { DnsAnswer, DnsRecord, Filled, ReadyRecords } from './message.ts';
import { headerBytes, lastPointer, pointerMark, ResponseWriter } from './response-writer.ts';

const none: readonly Uint8Array[] = [];

interface ReadyRecord {
  readonly bytes: Uint8Array;
  /** The address records of an SRV record's target, without their owner name. Several SRV records may share them. */
  readonly additionals: readonly Uint8Array[];
}

/** The offset of the target in an SRV record: name pointer (2 bytes), fixed fields (10), priority, weight, port (6). */
const srvTargetAt = 18;
const recordBytesMax = 1_024;

export class ReadyAnswer implements ReadyRecords {
  /** The records grouped by rank, the preferred group first. Each response shuffles the records within a group. */
  readonly #groups: readonly ReadyRecord[][];
  readonly bytes: number;

  /** Records for which `rankOf` returns the same number form one group. */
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
    const groups = new Map<number, ReadyRecord[]>();
    let bytes = 0;
    for (const record of answers) {
      const ready = {
        bytes: encode(record),
        additionals: (record.type === 'SRV' ? byOwner.get(record.target) : undefined) ?? none,
      };
      const group = groups.get(rankOf(record)) ?? [];
      group.push(ready);
      groups.set(rankOf(record), group);
      bytes += ready.bytes.length;
    }
    for (const records of byOwner.values()) {
      for (const { length } of records) bytes += 2 + length;
    }
    this.#groups = [...groups.values()];
    this.bytes = bytes;
  }

  /** Writes records between the offsets `start` and `bytesMax`, in random order within each group. */
  fill(buffer: Buffer, start: number, bytesMax: number, random: Random): Filled {
    let at = start;
    let answers = 0;
    /** Maps each set of additional records to the offset of its SRV target name in the response. */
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
 * One step of a Fisher-Yates shuffle. Shuffling step by step avoids work for records that do not fit in the response.
 */
function draw(group: ReadyRecord[], index: number, random: Random): ReadyRecord {
  const other = index + randomInteger(random, group.length - index);
  const record = group[other] as ReadyRecord;
  group[other] = group[index] as ReadyRecord;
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
