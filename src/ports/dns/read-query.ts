import type { OptAnswer } from 'dns-packet';

import { decodeDns, dnsHeaderBytes } from '../../system/network/decode-dns.ts';
import { queryBytesMax, queryRecordsMax } from './dns-limits.ts';
import type { DnsQuery } from './message.ts';

const isResponseFlag = 0x8000;
const recursionDesiredFlag = 0x0100;
const limits = { bytesMax: queryBytesMax, recordsMax: queryRecordsMax };
const noBytes = new Uint8Array(0);

/** Decodes a DNS query. Returns `undefined` if the message must be dropped silently. */
export function readQuery(bytes: Uint8Array): DnsQuery | undefined {
  if (bytes.length < dnsHeaderBytes) return undefined;
  // Read the header without the decoder. The decoder fails on a malformed query, but such a query still gets a
  // response, and that response needs the header's fields.
  const flags = uint16(bytes, 2);
  if ((flags & isResponseFlag) !== 0) return undefined;
  const { questions = [], additionals = [] } = decodeDns(bytes, limits) ?? {};
  const name = questions.length === 1 ? questions[0]?.name.replace(/^\.$/, '') : undefined;
  const end = name === undefined ? undefined : endOfName(name, bytes);
  const isValid = name !== undefined && end !== undefined;
  const edns = additionals.find((record): record is OptAnswer => record.type === 'OPT');
  return {
    id: uint16(bytes, 0),
    opcode: (flags >> 11) & 0xf,
    isRecursionDesired: (flags & recursionDesiredFlag) !== 0,
    question: isValid
      ? { name, type: uint16(bytes, end), class: uint16(bytes, end + 2) }
      : undefined,
    questionBytes: isValid ? bytes.subarray(dnsHeaderBytes, end + 4) : noBytes,
    edns: edns && {
      udpBytesMax: edns.udpPayloadSize,
      version: edns.ednsVersion,
      isDnssecOk: edns.flag_do,
    },
  };
}

/**
 * Returns the offset at which the question's name ends. Returns `undefined` if a label in `bytes` contains a dot,
 * because that label would look like two labels in the decoded `name`.
 */
function endOfName(name: string, bytes: Uint8Array): number | undefined {
  let at = dnsHeaderBytes;
  for (const label of name === '' ? [] : name.split('.')) {
    const length = Buffer.byteLength(label);
    if (length > 63 || bytes[at] !== length) return undefined;
    at += 1 + length;
  }
  return bytes[at] === 0 ? at + 1 : undefined;
}

function uint16(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
}
