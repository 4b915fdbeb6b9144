/**
 * A compact form for a batch of user events, the most frequent message between the threads. A structured clone of the
 * batch itself would repeat each property name, and allocate an array buffer for each payload.
 */

import { joinInto, noBytes } from '../../utils/bytes.ts';
import type { Batch, CommandResponse, PositionedMessage } from './port-protocol.ts';

/** Each event fills five cells: `time`, `name`, `coalesce`, `at`, and the end of its payload. */
const cellsPerEvent = 5;
const firstCell = 6;
type Cell = number | string | boolean;

export type PackedEvents = [
  payloads: Uint8Array,
  number: number,
  memberTime: number,
  eventTime: number,
  queryTime: number,
  answers: readonly CommandResponse[],
  ...cells: Cell[],
];

/** Packs a batch that holds only user events and command results. Returns `undefined` for any other batch. */
export function packEvents(batch: Batch): PackedEvents | undefined {
  if (!hasOnlyMessages(batch)) return undefined;
  const { number, clocks, answers, messages } = batch;
  const { memberTime, eventTime, queryTime } = clocks;
  const packed: PackedEvents = [noBytes, number, memberTime, eventTime, queryTime, answers];
  const payloads: Uint8Array[] = [];
  let end = 0;
  for (const { message } of messages) {
    if (message.kind !== 'user-event') return undefined;
    const { time, name, payload, coalesce, at } = message.event;
    end += payload.length;
    packed.push(time, name, coalesce, at, end);
    payloads.push(payload);
  }
  // `Buffer.concat` can return a view of Node's shared pool, and a clone would copy that whole pool.
  packed[0] = joinInto(new Uint8Array(end), payloads);
  return packed;
}

/** Each event gets its own copy of its payload, so that it neither exposes nor retains the other payloads. */
export function unpackEvents(cells: PackedEvents): Batch {
  const [payloads, number, memberTime, eventTime, queryTime, answers] = cells;
  const messages: PositionedMessage[] = [];
  for (let cell = firstCell, start = 0; cell < cells.length; cell += cellsPerEvent) {
    const event = {
      time: cells[cell] as number,
      name: cells[cell + 1] as string,
      payload: payloads.slice(start, cells[cell + 4] as number),
      coalesce: cells[cell + 2] as boolean,
      at: cells[cell + 3] as number,
    };
    start += event.payload.length;
    messages.push({ facts: 0, message: { kind: 'user-event', event } });
  }
  return {
    kind: 'batch',
    number,
    checkpoint: undefined,
    facts: [],
    messages,
    clocks: { memberTime, eventTime, queryTime },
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
