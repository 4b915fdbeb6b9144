/** The types, numeric codes and helper functions for DNS queries, answers and records. */

import { unmapIp } from '../../model/addresses/address.ts';
import type { Random } from '../../utils/random.ts';

/** The numeric codes of record types. */
export const recordTypes = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  OPT: 41,
  ANY: 255,
} as const;

/** The numeric values of response codes. */
export const rcodes = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  BADVERS: 16,
} as const;

/** The name of a DNS response code. */
export type Rcode = keyof typeof rcodes;

/** The class IN (Internet). This server has no records of other classes. */
export const classIn = 1;

/** A DNS record. Names have no dot at the end. */
export type DnsRecord = { readonly name: string; readonly ttl: number } & (
  | { readonly type: 'A' | 'AAAA'; readonly ip: string }
  | { readonly type: 'CNAME' | 'NS' | 'PTR'; readonly target: string }
  | {
      readonly type: 'SRV';
      readonly priority: number;
      readonly weight: number;
      readonly port: number;
      readonly target: string;
    }
  | { readonly type: 'TXT'; readonly texts: readonly string[] }
  | {
      readonly type: 'SOA';
      readonly primary: string;
      readonly contact: string;
      readonly serial: number;
      readonly refresh: number;
      readonly retry: number;
      readonly expire: number;
      /** How long resolvers may cache a negative answer, in seconds. */
      readonly minimum: number;
    }
);

/** The question of a DNS query. */
export interface DnsQuestion {
  /** The name as the client sent it, without the dot at the end. */
  readonly name: string;
  readonly type: number;
  readonly class: number;
}

export interface DnsQuery {
  readonly id: number;
  readonly opcode: number;
  readonly isRecursionDesired: boolean;
  /** The query's only question. `undefined` if the query has no question, several, or a malformed one. */
  readonly question: DnsQuestion | undefined;
  /** The question's bytes as received. The response copies them, because some resolvers check the letter case. */
  readonly questionBytes: Uint8Array;
  /** The query's EDNS record. It gives the maximum size of a UDP response that the client accepts. */
  readonly edns:
    | {
        readonly version: number;
        readonly udpBytesMax: number;
        /** The DO flag: whether the client accepts DNSSEC records. This server has no DNSSEC, but echoes the flag. */
        readonly isDnssecOk: boolean;
      }
    | undefined;
}

/** Answer records and additional records that write themselves. */
export interface ReadyRecords {
  /** An upper bound for the size of all records. */
  readonly bytes: number;
  /** Writes as many records as fit between the offsets `start` and `bytesMax`. */
  fill(buffer: Buffer, start: number, bytesMax: number, random: Random): Filled;
}

/** What has been written into a response. */
export interface Filled {
  /** The offset in the buffer after the last record that was written. */
  readonly end: number;
  readonly answers: number;
  readonly additionals: number;
  /** Whether some answer records were omitted because they did not fit. */
  readonly isCut: boolean;
}

/** The response code and the records for one question. */
export interface DnsAnswer {
  readonly rcode: Rcode;
  /** Whether this server is responsible for the name. */
  readonly isAuthoritative: boolean;
  readonly answers: readonly DnsRecord[];
  readonly authorities: readonly DnsRecord[];
  /** Extra records that the client would otherwise have to ask for. An extra record is omitted if it does not fit. */
  readonly additionals: readonly DnsRecord[];
  /** Replaces `answers` and `additionals` in a response. Each response sends these records in a new random order. */
  readonly ready?: ReadyRecords;
}

/** Returns an error answer, which has no records. Resolvers do not cache such an answer. */
export function refusal(rcode: Rcode): DnsAnswer {
  return { rcode, isAuthoritative: false, answers: [], authorities: [], additionals: [] };
}

/** The owner name and TTL of a record. */
export type Named = Pick<DnsRecord, 'name' | 'ttl'>;

/** The A or AAAA record of an address. */
export function addressRecord({ name, ttl }: Named, ip: string): DnsRecord {
  const plain = unmapIp(ip);
  return { name, ttl, type: plain.includes(':') ? 'AAAA' : 'A', ip: plain };
}
