/** Encodes the latest health check outputs of a service instance, for other nodes that request them. */

import type { Bytes } from '../model/message.ts';
import type { CheckOutput } from '../model/service.ts';
import { checkName, checkStatus } from './check-status.ts';
import { limits } from './limits.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import { list } from './shape.ts';
import type { Shape } from './shape.ts';
import { readOrNothing, struct } from './struct.ts';
import { cutText, textBytes } from './text.ts';
import { assertSendable } from './wire-error.ts';

const usPerMs = 1000;
/** The bytes reserved per health check for its name, numbers and msgpack headers. The output text is not included. */
const headerBytesPerOutput = 256;

const kind: Shape<string> = {
  read: (reader) => reader.textAtMost(limits.checkKindBytesMax),
  write: (to, value) => {
    assertSendable(textBytes(value) <= limits.checkKindBytesMax, `a check of kind ${value}`);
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
    kind,
    output,
    ranAt: time,
    tookMs: duration,
  }),
  limits.recordItemsMax,
  'outputs',
);

const writer = new MsgpackWriter();

/**
 * Encodes the outputs of health checks. Each output is truncated to an equal share of the total size limit. Throws a
 * `RangeError` if a name or kind is too long, or if there are more checks than a service record can have.
 */
export function encodeCheckOutputs(outputs: readonly CheckOutput[]): Bytes {
  const share = outputBytesMax(outputs.length);
  writer.reset();
  outputsOfChecks.write(
    writer,
    outputs.map((each) => ({ ...each, output: cutText(each.output, share) })),
  );
  return writer.finish();
}

/** Decodes the outputs of health checks. Returns `undefined` if the bytes are invalid. */
export function decodeCheckOutputs(bytes: Uint8Array): readonly CheckOutput[] | undefined {
  if (bytes.length > limits.catalogueOutputsBytesMax) return undefined;
  return readOrNothing(() => outputsOfChecks.read(new MsgpackReader(bytes)));
}

function outputBytesMax(outputs: number): number {
  const share = Math.floor(limits.catalogueOutputsBytesMax / Math.max(outputs, 1));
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
