/**
 * Reads mDNS messages as far as discovery needs them. It replaces a general DNS decoder, which a
 * malicious message of a hundred bytes can keep busy for a third of a second.
 */

import type { Answer, Packet, Question, RecordType } from 'dns-packet';

import { ipFromBytes } from '../../model/address.ts';

/** Maximum size of an mDNS message, including fragments, by RFC 6762. */
export const mdnsMessageBytesMax = 9_000;

/** Maximum number of questions and records in a message. Our own answers have four. */
export const mdnsRecordsMax = 512;

/** Maximum length of a DNS name. */
const dnsNameBytesMax = 255;

/** Maximum number of compression pointers in one name. */
const dnsNameJumpsMax = 16;

/** The record types that discovery uses, by their numbers. The package's type lacks 255, which is `ANY`. */
const recordTypes: ReadonlyMap<number, RecordType> = new Map([
  [1, 'A'],
  [12, 'PTR'],
  [16, 'TXT'],
  [28, 'AAAA'],
  [33, 'SRV'],
  [255, 'ANY' as RecordType],
]);

const headerBytes = 12;
const isResponseFlag = 0x8000;
const pointerMark = 0xc0;
const utf8 = new TextDecoder('utf-8', { fatal: true });

/**
 * Returns the questions and records of the types that discovery uses, without authority records.
 * Returns `undefined` for a message that is malformed, truncated or too large.
 */
export function readMessage(bytes: Uint8Array): Packet | undefined {
  if (bytes.length < headerBytes || bytes.length > mdnsMessageBytesMax) return undefined;
  try {
    return new MessageReader(bytes).read();
  } catch (error) {
    // Reading past the end and invalid names throw `RangeError`; invalid UTF-8 throws `TypeError`.
    // Anything else is a fault of this code.
    if (error instanceof RangeError || error instanceof TypeError) return undefined;
    throw error;
  }
}

class MessageReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = headerBytes;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  read(): Packet | undefined {
    const view = this.#view;
    const [questionCount, answerCount, authorityCount, additionalCount] = [
      view.getUint16(4),
      view.getUint16(6),
      view.getUint16(8),
      view.getUint16(10),
    ];
    const total = questionCount + answerCount + authorityCount + additionalCount;
    if (total > mdnsRecordsMax) return undefined;
    const questions: Question[] = [];
    for (let left = questionCount; left > 0; left -= 1) this.#question(questions);
    const answers: Answer[] = [];
    for (let left = answerCount; left > 0; left -= 1) this.#record(answers);
    for (let left = authorityCount; left > 0; left -= 1) this.#record([]);
    const additionals: Answer[] = [];
    for (let left = additionalCount; left > 0; left -= 1) this.#record(additionals);
    const type = (view.getUint16(2) & isResponseFlag) === 0 ? 'query' : 'response';
    return { type, id: view.getUint16(0), questions, answers, additionals };
  }

  #question(questions: Question[]): void {
    const name = this.#name();
    const type = recordTypes.get(this.#view.getUint16(this.#at));
    this.#skip(4);
    if (type !== undefined) questions.push({ name, type });
  }

  #record(records: Answer[]): void {
    const name = this.#name();
    const type = this.#view.getUint16(this.#at);
    const dataBytes = this.#view.getUint16(this.#at + 8);
    const start = this.#at + 10;
    this.#skip(10 + dataBytes);
    const end = this.#at;
    const record = this.#data(name, recordTypes.get(type), start);
    // A name within the data may run past the end of its record, which is then invalid.
    if (record !== undefined && this.#at <= end) records.push(record);
    this.#at = end;
  }

  #data(name: string, type: RecordType | undefined, start: number): Answer | undefined {
    const data = this.#bytes.subarray(start, this.#at);
    this.#at = start;
    if (type === 'A' || type === 'AAAA') {
      const ip = data.length === (type === 'A' ? 4 : 16) ? ipFromBytes(data) : undefined;
      return ip === undefined ? undefined : { type, name, data: ip };
    }
    if (data.length === 0) return undefined;
    if (type === 'PTR') return { type, name, data: this.#name() };
    if (type !== 'SRV') return undefined;
    // Priority and weight precede the port.
    const port = this.#view.getUint16(start + 4);
    this.#skip(6);
    return { type, name, data: { port, target: this.#name() } };
  }

  #skip(count: number): void {
    this.#at += count;
    if (this.#at > this.#bytes.length) throw new RangeError('the message breaks off');
  }

  /** Reads a name, without its final dot. Throws if the name is invalid. */
  #name(): string {
    const labels: string[] = [];
    let at = this.#at;
    let after: number | undefined;
    let bytes = 0;
    for (let jumps = 0; ;) {
      const length = this.#view.getUint8(at);
      if (length === 0) break;
      if (length >= pointerMark) {
        const target = this.#view.getUint16(at) & 0x3fff;
        after ??= at + 2;
        jumps += 1;
        if (target >= at || jumps > dnsNameJumpsMax) throw new RangeError('a name that has no end');
        at = target;
        continue;
      }
      bytes += length + 1;
      const end = at + 1 + length;
      const isNone = length > 63 || bytes >= dnsNameBytesMax || end > this.#bytes.length;
      if (isNone) throw new RangeError('a name that is none');
      labels.push(utf8.decode(this.#bytes.subarray(at + 1, end)));
      at = end;
    }
    this.#at = after ?? at + 1;
    return labels.join('.');
  }
}
