/** Writes DNS responses of at most a given size. */

import type { Random } from '../../utils/random.ts';
import { rcodes } from './message.ts';
import type { DnsAnswer, DnsQuery, Filled, ReadyRecords } from './message.ts';
import { ednsBytes, headerBytes, ResponseWriter } from './response-writer.ts';

/** The EDNS flag DO (DNSSEC OK). */
const dnssecOkFlag = 0x8000;

/**
 * Writes the response to a query, in at most `bytesMax` bytes. Answer records that do not fit are omitted, and the flag
 * TC (truncated) is set. Additional records that do not fit are omitted without setting the flag.
 */
export function writeResponse(
  query: DnsQuery,
  answer: DnsAnswer,
  bytesMax: number,
  random: Random = Math.random,
): Uint8Array {
  const { edns, questionBytes } = query;
  const { ready } = answer;
  const availableBytes = bytesMax - (edns === undefined ? 0 : ednsBytes);
  const neededBytes = headerBytes + questionBytes.length + (ready?.bytes ?? availableBytes);
  const writer = new ResponseWriter(Math.min(availableBytes, neededBytes));
  const { answers, authorities, additionals, isCut } =
    ready === undefined
      ? writeRecords(writer, query, answer)
      : writeReady(writer, questionBytes, ready, random);
  const rcode = rcodes[answer.rcode];
  if (edns !== undefined) writer.edns(rcode >> 4, edns.isDnssecOk ? dnssecOkFlag : 0);
  return writer.finish({
    id: query.id,
    flags:
      0x8000 |
      (query.opcode << 11) |
      (answer.isAuthoritative ? 0x0400 : 0) |
      (isCut ? 0x0200 : 0) |
      (query.isRecursionDesired ? 0x0100 : 0) |
      (rcode & 0xf),
    counts: [
      questionBytes.length === 0 ? 0 : 1,
      answers,
      authorities,
      additionals + (edns === undefined ? 0 : 1),
    ],
  });
}

type Written = Omit<Filled, 'end'> & { readonly authorities: number };

function writeRecords(writer: ResponseWriter, query: DnsQuery, answer: DnsAnswer): Written {
  writer.question(query.questionBytes, query.question?.name ?? '');
  const answers = writer.records(answer.answers);
  const authorities = writer.records(answer.authorities);
  const isCut = answers < answer.answers.length || authorities < answer.authorities.length;
  return {
    answers,
    authorities,
    isCut,
    additionals: isCut ? 0 : writer.records(answer.additionals),
  };
}

function writeReady(
  writer: ResponseWriter,
  question: Uint8Array,
  ready: ReadyRecords,
  random: Random,
): Written {
  writer.plainQuestion(question);
  const filled = writer.fill((buffer, at, bytesMax) => ready.fill(buffer, at, bytesMax, random));
  return { ...filled, authorities: 0 };
}
