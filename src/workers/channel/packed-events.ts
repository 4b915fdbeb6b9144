/**
 * A compact form for a batch of user events, the most frequent message between the threads. A structured clone of the
 * batch itself would repeat each property name, and allocate an array buffer for each payload.
 */

import type { Clocks } from '../../core/options.ts';
import type { Batch, CommandAnswer, PositionedMessage, ToHost } from './port-protocol.ts';

type EventRow = [time: number, name: string, coalesce: boolean, at: number, payloadEnd: number];

export type PackedEvents = [
  number: number,
  clocks: Clocks,
  answers: readonly CommandAnswer[],
  rows: readonly EventRow[],
  payloads: Uint8Array,
];

/** Packs a batch that holds only user events and command results. Returns `undefined` for any other message. */
export function packEvents(batch: ToHost): PackedEvents | undefined {
  if (batch.kind !== 'batch' || !hasOnlyMessages(batch)) return undefined;
  const rows: EventRow[] = [];
  const parts: Uint8Array[] = [];
  let end = 0;
  for (const { message } of batch.messages) {
    if (message.kind !== 'user-event') return undefined;
    const { time, name, payload, coalesce, at } = message.event;
    end += payload.length;
    rows.push([time, name, coalesce, at, end]);
    parts.push(payload);
  }
  return [batch.number, batch.clocks, batch.answers, rows, joined(parts, end)];
}

/** Each event gets its own copy of its payload, so that it neither exposes nor retains the other payloads. */
export function unpackEvents([number, clocks, answers, rows, payloads]: PackedEvents): Batch {
  let start = 0;
  const messages = rows.map((row): PositionedMessage => {
    const payload = payloads.slice(start, row[4]);
    start += payload.length;
    const event = { time: row[0], name: row[1], payload, coalesce: row[2], at: row[3] };
    return { facts: 0, message: { kind: 'user-event', event } };
  });
  return {
    kind: 'batch',
    number,
    checkpoint: undefined,
    facts: [],
    messages,
    clocks,
    registry: undefined,
    answers,
    notes: [],
    nameLost: undefined,
  };
}

function hasOnlyMessages(batch: Batch): boolean {
  return (
    batch.messages.length > 0 &&
    batch.facts.length + batch.notes.length === 0 &&
    (batch.checkpoint ?? batch.registry ?? batch.nameLost) === undefined
  );
}

/** `Buffer.concat` can return a view of Node's shared pool, and a clone would copy that whole pool. */
function joined(parts: readonly Uint8Array[], length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
