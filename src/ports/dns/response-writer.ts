/** Writes the parts of a DNS response one after another, with name compression and a maximum size. */

import { ipToBytes } from '../../model/addresses/address.ts';
import { classIn, recordTypes } from './message.ts';
import type { DnsRecord, Filled } from './message.ts';

export const headerBytes = 12;
export const ednsBytes = 11;
/** The largest offset that fits in the 14 bits of a DNS compression pointer. */
export const lastPointer = 0x3fff;
export const pointerMark = 0xc000;

/** The UDP payload size that this server advertises in EDNS. A small size is enough, because queries are short. */
const ownUdpBytes = 1232;

export class ResponseWriter {
  readonly #buffer: Buffer;
  /** The maximum size of the response. No record may extend beyond this offset. */
  readonly #bytesMax: number;
  /** For name compression: the offset of each name written so far, and of each of its parent domains. */
  readonly #names = new Map<string, number>();
  #at = headerBytes;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#buffer = Buffer.allocUnsafe(bytesMax + ednsBytes);
  }

  /** Writes the question. `bytes` is the encoded question, and `name` is the name that it contains. */
  question(bytes: Uint8Array, name: string): void {
    const labels = name.split('.');
    let at = this.#at;
    for (const [index, label] of labels.entries()) {
      this.#names.set(labels.slice(index).join('.'), at);
      at += 1 + Buffer.byteLength(label);
    }
    this.plainQuestion(bytes);
  }

  /** Writes the question without registering its name for compression. */
  plainQuestion(bytes: Uint8Array): void {
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** Lets `write` put records directly into the buffer, starting at the current offset. */
  fill(write: (buffer: Buffer, at: number, bytesMax: number) => Filled): Filled {
    const filled = write(this.#buffer, this.#at, this.#bytesMax);
    this.#at = filled.end;
    return filled;
  }

  /** Remembers that `name` is at the offset `at`. Later names can use a compression pointer to that offset. */
  point(name: string, at: number): void {
    this.#names.set(name, at);
  }

  /** The bytes written so far, without the header. */
  get written(): Uint8Array {
    return this.#buffer.subarray(headerBytes, this.#at);
  }

  /** Writes DNS records. @returns the number of records that fitted */
  records(records: readonly DnsRecord[]): number {
    for (const [index, record] of records.entries()) {
      const start = this.#at;
      if (this.#record(record)) continue;
      this.#at = start;
      for (const [name, at] of this.#names) if (at >= start) this.#names.delete(name);
      return index;
    }
    return records.length;
  }

  edns(extendedRcode: number, flags: number): void {
    const buffer = this.#buffer;
    buffer.writeUInt8(0, this.#at);
    buffer.writeUInt16BE(recordTypes.OPT, this.#at + 1);
    buffer.writeUInt16BE(ownUdpBytes, this.#at + 3);
    buffer.writeUInt8(extendedRcode, this.#at + 5);
    buffer.writeUInt8(0, this.#at + 6);
    buffer.writeUInt16BE(flags, this.#at + 7);
    buffer.writeUInt16BE(0, this.#at + 9);
    this.#at += ednsBytes;
  }

  finish(header: {
    readonly id: number;
    readonly flags: number;
    readonly counts: readonly number[];
  }): Uint8Array {
    for (const [index, value] of [header.id, header.flags, ...header.counts].entries()) {
      this.#buffer.writeUInt16BE(value, 2 * index);
    }
    return this.#buffer.subarray(0, this.#at);
  }

  /** Writes one DNS record. @returns whether the record fitted */
  #record(record: DnsRecord): boolean {
    if (!this.#name(record.name) || !this.#fits(10)) return false;
    const at = this.#at;
    this.#buffer.writeUInt16BE(recordTypes[record.type], at);
    this.#buffer.writeUInt16BE(classIn, at + 2);
    this.#buffer.writeUInt32BE(record.ttl, at + 4);
    this.#at = at + 10;
    if (!this.#data(record)) return false;
    this.#buffer.writeUInt16BE(this.#at - at - 10, at + 8);
    return true;
  }

  #data(record: DnsRecord): boolean {
    switch (record.type) {
      case 'A':
      case 'AAAA':
        return this.#bytes(ipToBytes(record.ip));
      case 'CNAME':
      case 'NS':
      case 'PTR':
        return this.#name(record.target);
      case 'SRV':
        return (
          this.#numbers(2, [record.priority, record.weight, record.port]) &&
          // RFC 2782 forbids compression of the target name in an SRV record.
          this.#name(record.target, false)
        );
      case 'TXT':
        return record.texts.every((text) => {
          const bytes = Buffer.from(text).subarray(0, 255);
          return this.#numbers(1, [bytes.length]) && this.#bytes(bytes);
        });
      case 'SOA': {
        const { serial, refresh, retry, expire, minimum } = record;
        return (
          this.#name(record.primary) &&
          this.#name(record.contact) &&
          this.#numbers(4, [serial, refresh, retry, expire, minimum])
        );
      }
      default:
        return record satisfies never;
    }
  }

  #name(name: string, mayPoint = true): boolean {
    let rest = name;
    while (rest !== '') {
      const known = mayPoint ? this.#names.get(rest) : undefined;
      if (known !== undefined) return this.#numbers(2, [pointerMark | known]);
      if (this.#at <= lastPointer && !this.#names.has(rest)) this.#names.set(rest, this.#at);
      const dot = rest.indexOf('.');
      const label = Buffer.from(dot === -1 ? rest : rest.slice(0, dot));
      if (!this.#numbers(1, [label.length]) || !this.#bytes(label)) return false;
      rest = dot === -1 ? '' : rest.slice(dot + 1);
    }
    return this.#numbers(1, [0]);
  }

  #numbers(width: 1 | 2 | 4, values: readonly number[]): boolean {
    if (!this.#fits(width * values.length)) return false;
    for (const value of values) {
      this.#buffer.writeUIntBE(value, this.#at, width);
      this.#at += width;
    }
    return true;
  }

  #bytes(bytes: Uint8Array): boolean {
    if (!this.#fits(bytes.length)) return false;
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
    return true;
  }

  #fits(bytes: number): boolean {
    return this.#at + bytes <= this.#bytesMax;
  }
}
