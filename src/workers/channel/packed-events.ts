/**
 * A compact form for a batch of user events, the most frequent message between the threads. A structured clone of the
 * batch itself would repeat each property name, and allocate an array buffer for each payload.
 */

import type { Clocks } from '../../core/options.ts';
import type { Batch, CommandAnswer, PositionedMessage, ToHost } from './port-protocol.ts';

/** Each event fills five cells of a flat array: `time`, `name`, `coalesce`, `at`, and the end of its payload. */
const cellsPerEvent = 5;
type Cell = number | string | boolean;

export type PackedEvents = [
  number: number,
  clocks: Clocks,
  answers: readonly CommandAnswer[],
  cells: readonly Cell[],
  payloads: Uint8Array,
];

/** Packs a batch that holds only user events and command results. Returns `undefined` for any other message. */
export function packEvents(batch: ToHost): PackedEvents | undefined {
  if (batch.kind !== 'batch' || !hasOnlyMessages(batch)) return undefined;
  const cells: Cell[] = [];
  const parts: Uint8Array[] = [];
  let end = 0;
  const hasOnlyEvents = batch.messages.every(({ message }) => {
    if (message.kind !== 'user-event') return false;
    const { time, name, payload, coalesce, at } = message.event;
    end += payload.length;
    cells.push(time, name, coalesce, at, end);
    parts.push(payload);
    return true;
  });
  if (!hasOnlyEvents) return undefined;
  return [batch.number, batch.clocks, batch.answers, cells, joined(parts, end)];
}

/** Each event gets its own copy of its payload, so that it neither exposes nor retains the other payloads. */
export function unpackEvents([number, clocks, answers, cells, payloads]: PackedEvents): Batch {
  const messages: PositionedMessage[] = [];
  for (let cell = 0, start = 0; cell < cells.length; cell += cellsPerEvent) {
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
