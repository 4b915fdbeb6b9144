/**
 * Converts between JavaScript strings and Go strings, which are usually UTF-8 but may hold any bytes. Invalid bytes are
 * decoded as the lone surrogates U+DC80…U+DCFF (Python's "surrogateescape", PEP 383), and encoding restores them. A
 * name from the network therefore keeps its exact bytes.
 */

// Jest's jsdom has no global of this name.
import { TextEncoder } from 'node:util';

const escapeFirst = 0xdc80;
const escapeLast = 0xdcff;
const replacement = 0xfffd;
const empty = new Uint8Array(0);
const encoder = new TextEncoder();

/** Above this length, a call of Node's encoder is faster than a loop. */
export const shortTextMax = 256;

type Decode = (this: Uint8Array, encoding: BufferEncoding, start: number, end: number) => string;

// It takes any `Uint8Array`, and needs no subarray as `TextDecoder` does.
const { toString: decode } = Buffer.prototype as { readonly toString: Decode };

/** Decodes `bytes[start, end)` to a string, and never fails. {@link encodeText} restores the same bytes. */
export function decodeText(bytes: Uint8Array, start: number, end: number): string {
  for (let at = start; at < end; at += 1) {
    if ((bytes[at] as number) >= 0x80) return decodeWide(bytes, start, end);
  }
  return start === end ? '' : decode.call(bytes, 'latin1', start, end);
}

/**
 * Encodes a string as UTF-8. The lone surrogates U+DC80…U+DCFF stand for invalid bytes, and are written as the bytes
 * 0x80…0xFF. Any other lone surrogate becomes U+FFFD.
 */
export function encodeText(text: string): Uint8Array {
  if (text === '') return empty;
  const length = textBytes(text);
  const bytes = new Uint8Array(length);
  writeText(text, bytes, 0);
  return bytes;
}

/** The number of bytes that {@link writeText} will write. */
export function textBytes(text: string): number {
  if (isForNode(text)) return Buffer.byteLength(text);
  let length = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit < 0x80) length += 1;
    else if (unit < 0x800) length += 2;
    else if (isPairAt(text, at)) {
      length += 4;
      at += 1;
    } else length += isEscape(unit) ? 1 : 3;
  }
  return length;
}

/** Writes `text` into `bytes` at `start`, and returns the end index. {@link textBytes} gives the space needed. */
export function writeText(text: string, bytes: Uint8Array, start: number): number {
  if (isForNode(text)) return start + encoder.encodeInto(text, bytes.subarray(start)).written;
  let to = start;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit < 0x80) bytes[to++] = unit;
    else if (unit < 0x800) {
      bytes[to++] = 0xc0 | (unit >> 6);
      bytes[to++] = 0x80 | (unit & 0x3f);
    } else if (isPairAt(text, at)) {
      const point = 0x10000 + ((unit & 0x3ff) << 10) + (text.charCodeAt(at + 1) & 0x3ff);
      at += 1;
      bytes[to++] = 0xf0 | (point >> 18);
      bytes[to++] = 0x80 | ((point >> 12) & 0x3f);
      bytes[to++] = 0x80 | ((point >> 6) & 0x3f);
      bytes[to++] = 0x80 | (point & 0x3f);
    } else if (isEscape(unit)) bytes[to++] = unit & 0xff;
    else to = writeThree(isSurrogate(unit) ? replacement : unit, bytes, to);
  }
  return to;
}

/** Whether Node's encoder should write a string. It would lose the bytes that lone surrogates stand for. */
function isForNode(text: string): boolean {
  return text.length > shortTextMax && text.isWellFormed();
}

function isSurrogate(unit: number): boolean {
  return unit >= 0xd800 && unit <= 0xdfff;
}

function isEscape(unit: number): boolean {
  return unit >= escapeFirst && unit <= escapeLast;
}

function isPairAt(text: string, at: number): boolean {
  const unit = text.charCodeAt(at);
  if (unit < 0xd800 || unit > 0xdbff || at + 1 >= text.length) return false;
  const next = text.charCodeAt(at + 1);
  return next >= 0xdc00 && next <= 0xdfff;
}

function writeThree(point: number, bytes: Uint8Array, to: number): number {
  bytes[to] = 0xe0 | (point >> 12);
  bytes[to + 1] = 0x80 | ((point >> 6) & 0x3f);
  bytes[to + 2] = 0x80 | (point & 0x3f);
  return to + 3;
}

function decodeWide(bytes: Uint8Array, start: number, end: number): string {
  const text = decode.call(bytes, 'utf8', start, end);
  // Node.js replaces invalid bytes with U+FFFD. So if the text contains U+FFFD, decode the bytes again with
  // `decodeEscaping`. That function is slower, but preserves invalid bytes.
  return text.includes('\ufffd') ? decodeEscaping(bytes, start, end) : text;
}

/** Maximum number of UTF-16 code units per `fromCharCode` call. Too many arguments would overflow the stack. */
const unitsMax = 4096;

function decodeEscaping(bytes: Uint8Array, start: number, end: number): string {
  let text = '';
  let units: number[] = [];
  for (let at = start; at < end;) {
    const length = sequenceLength(bytes, at, end);
    if (length === 0) {
      units.push(0xdc00 | (bytes[at] as number));
      at += 1;
    } else {
      pushPoint(units, pointAt(bytes, at, length));
      at += length;
    }
    if (units.length >= unitsMax) {
      text += String.fromCharCode(...units);
      units = [];
    }
  }
  return text + String.fromCharCode(...units);
}

function pushPoint(units: number[], point: number): void {
  if (point < 0x10000) {
    units.push(point);
    return;
  }
  units.push(0xd800 | ((point - 0x10000) >> 10), 0xdc00 | ((point - 0x10000) & 0x3ff));
}

/** Length of the valid UTF-8 sequence at `at` (Unicode 15, table 3-7), or 0 if there is none. */
function sequenceLength(bytes: Uint8Array, at: number, end: number): number {
  const first = bytes[at] as number;
  if (first < 0x80) return 1;
  const length = first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0;
  if (length === 0 || at + length > end) return 0;
  const second = bytes[at + 1] as number;
  const low = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
  const high = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
  if (second < low || second > high) return 0;
  for (let next = at + 2; next < at + length; next += 1) {
    if (((bytes[next] as number) & 0xc0) !== 0x80) return 0;
  }
  return length;
}

function pointAt(bytes: Uint8Array, at: number, length: number): number {
  const first = bytes[at] as number;
  let point = length === 1 ? first : first & (0x7f >> length);
  for (let next = at + 1; next < at + length; next += 1) {
    point = (point << 6) | ((bytes[next] as number) & 0x3f);
  }
  return point;
}

/** Truncates a text to at most `bytesMax` bytes, without splitting a character. */
export function cutText(text: string, bytesMax: number): string {
  if (text.length * 3 <= bytesMax || textBytes(text) <= bytesMax) return text;
  let bytes = 0;
  let kept = 0;
  for (const character of text) {
    bytes += textBytes(character);
    if (bytes > bytesMax) break;
    kept += character.length;
  }
  return text.slice(0, kept);
}
