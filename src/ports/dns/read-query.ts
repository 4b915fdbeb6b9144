/** Parses DNS queries. Only the question and EDNS are read, since the messages come from strangers. */

import { recordTypes } from './message.ts';
import type { DnsQuery, DnsQuestion } from './message.ts';

const headerBytes = 12;
const isResponseFlag = 0x8000;
const recursionDesiredFlag = 0x0100;
/** In the flags of EDNS. */
export const dnssecOkFlag = 0x8000;

/** Maximum length of an encoded name in bytes, including the zero at its end. */
const nameBytesMax = 255;

/** Parses a query. Returns `undefined` for a message that must not be answered, not even by an error. */
export function readQuery(bytes: Uint8Array): DnsQuery | undefined {
  if (bytes.length < headerBytes) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const flags = view.getUint16(2);
  if ((flags & isResponseFlag) !== 0) return undefined;
  const query = {
    id: view.getUint16(0),
    opcode: (flags >> 11) & 0xf,
    isRecursionDesired: (flags & recursionDesiredFlag) !== 0,
  };
  // A query must have one question, and no records between it and EDNS.
  const isPlain = view.getUint16(4) === 1 && view.getUint16(6) === 0 && view.getUint16(8) === 0;
  const read = isPlain ? readQuestion(view) : undefined;
  if (read === undefined) {
    return { ...query, question: undefined, questionBytes: new Uint8Array(0), edns: undefined };
  }
  const { question, end } = read;
  return {
    ...query,
    question,
    questionBytes: bytes.subarray(headerBytes, end),
    edns: readEdns(view, end),
  };
}

function readQuestion(
  view: DataView,
): { readonly question: DnsQuestion; readonly end: number } | undefined {
  const labels: string[] = [];
  let at = headerBytes;
  for (;;) {
    if (at >= view.byteLength) return undefined;
    const length = view.getUint8(at);
    at += 1;
    if (length === 0) break;
    // Longer lengths are pointers to earlier names, but nothing precedes the question.
    if (length > 63 || at + length > view.byteLength) return undefined;
    const label = Buffer.from(view.buffer, view.byteOffset + at, length).toString('utf8');
    if (label.includes('.')) return undefined;
    labels.push(label);
    at += length;
    if (at - headerBytes >= nameBytesMax) return undefined;
  }
  if (at + 4 > view.byteLength) return undefined;
  const question = {
    name: labels.join('.'),
    type: view.getUint16(at),
    class: view.getUint16(at + 2),
  };
  return { question, end: at + 4 };
}

/** Reads the OPT record, if it comes right after the question, where all resolvers place it. */
function readEdns(view: DataView, at: number): DnsQuery['edns'] {
  const hasRecord = view.getUint16(10) > 0 && at + 11 <= view.byteLength;
  if (!hasRecord || view.getUint8(at) !== 0 || view.getUint16(at + 1) !== recordTypes.OPT) {
    return undefined;
  }
  return {
    udpBytesMax: view.getUint16(at + 3),
    version: view.getUint8(at + 6),
    isDnssecOk: (view.getUint16(at + 7) & dnssecOkFlag) !== 0,
  };
}
