/** Encodes the latest health check outputs of a service instance, for other nodes that request them. */

import type { Bytes } from '../model/messages/message.ts';
import type { CheckOutput } from '../model/services/service.ts';
import { statusChangesMax } from '../model/services/status-history.ts';
import type {
  OutputsResponse,
  StatusChange,
  StatusHistory,
} from '../model/services/status-history.ts';
import { checkName, checkStatus } from './check-status.ts';
import { limits } from './limits.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import { list, optional } from './shape.ts';
import type { Shape } from './shape.ts';
import { readOrNothing, struct } from './struct.ts';
import { cutText, textBytes } from './text.ts';
import { assertSendable } from './wire-error.ts';

const usPerMs = 1000;
/** The bytes reserved per health check for its name, numbers and msgpack headers. The output text is not included. */
const headerBytesPerOutput = 256;
/** A century. Readers make dates from ages, and a `Date` cannot hold every number. */
const ageMsMax = 100 * 365 * 24 * 3_600_000;

const word: Shape<string> = {
  read: (reader) => reader.textAtMost(limits.checkKindBytesMax),
  write: (to, value) => {
    assertSendable(textBytes(value) <= limits.checkKindBytesMax, `the kind or status ${value}`);
    to.text(value);
  },
};

const output: Shape<string> = {
  read: (reader) => reader.textAtMost(limits.checkOutputBytesMax),
  write: (to, value) => {
    to.text(value);
  },
};

const time: Shape<number | undefined> = {
  read: (reader) => (reader.isNil() ? undefined : reader.safeUint()),
  write: (to, value) => {
    if (value === undefined) to.nil();
    else to.uint64(wholeCount(value));
  },
};

const duration: Shape<number> = {
  read: (reader) => reader.safeUint() / usPerMs,
  write: (to, value) => {
    to.uint64(wholeCount(value * usPerMs));
  },
};

const outputsOfChecks = list(
  struct<CheckOutput>({
    name: checkName,
    status: checkStatus,
    kind: word,
    output,
    ranAt: time,
    tookMs: duration,
  }),
  limits.recordItemsMax,
  'outputs',
);

const age: Shape<number> = {
  read: (reader) => Math.min(reader.safeUint(), ageMsMax),
  write: (to, value) => {
    to.uint64(wholeCount(value));
  },
};

const change = struct<StatusChange>({ status: checkStatus, ageMs: age });

const statusHistory = struct<StatusHistory>({
  status: word,
  changes: list(list(change, statusChangesMax, 'changes'), limits.recordItemsMax, 'checks'),
  ageMs: optional(age),
});

const writer = new MsgpackWriter();

/**
 * Encodes the outputs of health checks. Each output is truncated to an equal share of the total size limit. Throws a
 * `RangeError` if a name or kind is too long, or if there are more checks than a service record can have.
 */
export function encodeCheckOutputs(
  outputs: readonly CheckOutput[],
  history?: StatusHistory,
): Bytes {
  writer.reset();
  if (history !== undefined) statusHistory.write(writer, history);
  const appended = writer.finish();
  const share = outputBytesMax(outputs.length, appended.length);
  writer.reset();
  outputsOfChecks.write(
    writer,
    outputs.map((each) => ({ ...each, output: cutText(each.output, share) })),
  );
  // The history follows the list, because an instance without checks has one too. Older readers stop before it.
  writer.plain(appended);
  return writer.finish();
}

/** Decodes the outputs of health checks. Returns `undefined` if the bytes are invalid. */
export function decodeCheckOutputs(bytes: Uint8Array): OutputsResponse | undefined {
  if (bytes.length > limits.catalogueOutputsBytesMax) return undefined;
  const reader = new MsgpackReader(bytes);
  const outputs = readOrNothing(() => outputsOfChecks.read(reader));
  return outputs && { outputs, history: readOrNothing(() => statusHistory.read(reader)) };
}

function outputBytesMax(outputs: number, historyBytes: number): number {
  const share = Math.floor((limits.catalogueOutputsBytesMax - historyBytes) / Math.max(outputs, 1));
  return Math.min(limits.checkOutputBytesMax, share - headerBytesPerOutput);
}

/**
 * Rounds a time or duration to an integer. A negative value becomes 0.
 * A duration can be negative if the clock was set back.
 */
function wholeCount(value: number): number {
  const whole = Math.round(value);
  return whole > 0 ? Math.min(whole, Number.MAX_SAFE_INTEGER) : 0;
}
