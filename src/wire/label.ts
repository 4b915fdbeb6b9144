/** Reads and writes the label header of packets and streams. A label is a name that separates clusters on a network. */

import { limits } from './limits.ts';
import { messageTypes } from './message-types.ts';
import { decodeText, encodeText } from './text.ts';
import { assertSendable, wireErrors } from './wire-error.ts';

/** The size of a label header without the label itself: a type byte and a length byte. */
export const labelHeaderBytes = 2;

/** Encodes a label as UTF-8. Throws a `RangeError` if the label is longer than 255 bytes. */
export function labelBytes(label: string): Uint8Array {
  const bytes = encodeText(label);
  if (bytes.length > limits.labelBytesMax)
    assertSendable(false, `a label of ${bytes.length} bytes`);
  return bytes;
}

/** Writes the label header at the start of `out`, and returns the header's size. An empty label gets no header. */
export function writeLabel(out: Uint8Array, label: Uint8Array): number {
  if (label.length === 0) return 0;
  out[0] = messageTypes.label;
  out[1] = label.length;
  out.set(label, labelHeaderBytes);
  return labelHeaderBytes + label.length;
}

/** How many bytes {@link writeLabel} writes. */
export function labelledBytes(label: Uint8Array): number {
  return label.length === 0 ? 0 : labelHeaderBytes + label.length;
}

export function hasLabel(bytes: Uint8Array): boolean {
  return bytes[0] === messageTypes.label;
}

/** The size of the label header in `bytes[0, end)`, or `undefined` if the header's length byte is still missing. */
export function labelHeaderEnd(bytes: Uint8Array, end: number): number | undefined {
  return end < labelHeaderBytes ? undefined : labelHeaderBytes + (bytes[1] as number);
}

/**
 * Checks the label at the start of `bytes[0, end)`, and returns the index after the label. Throws a `WireError` if the
 * label differs from `expected`. As in Serf, a node without a label rejects labelled messages.
 */
export function readLabel(bytes: Uint8Array, end: number, expected: string): number {
  if (!hasLabel(bytes)) {
    if (expected !== '') throw wireErrors.label;
    return 0;
  }
  const headerEnd = labelHeaderEnd(bytes, end);
  if (headerEnd === undefined || headerEnd > end || headerEnd === labelHeaderBytes) {
    throw wireErrors.label;
  }
  if (decodeText(bytes, labelHeaderBytes, headerEnd) !== expected) throw wireErrors.label;
  return headerEnd;
}
