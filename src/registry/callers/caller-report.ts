/**
 * A member's answer to the callers' query. It has 9 bytes for each instance that the member avoids: the instance's
 * fingerprint (4), the reason (1), and the seconds since the member began to avoid it (4). Names would fill the one
 * packet of an answer after ten instances. If not all fit, a last entry has the reason 255, and the number of the others
 * in place of the seconds.
 */

import { crc32 } from 'node:zlib';

import type { AvoidanceReason } from '../../model/services/avoidance.ts';
import type { ServiceInstance } from '../api.ts';

export interface ReportEntry {
  readonly fingerprint: number;
  readonly reason: AvoidanceReason;
  readonly ageMs: number;
}

export interface Report {
  readonly entries: readonly ReportEntry[];
  /** How many more instances the member avoids. */
  readonly unlisted: number;
}

/** The position of a reason is its number on the wire. */
const reasons: readonly AvoidanceReason[] = ['slow', 'failing', 'outlier', 'refusing', 'silent'];

const entryBytes = 9;
const unlistedCode = 255;

/** It covers the epoch, because what callers say of one process says nothing of the process that replaces it. */
export function fingerprintOf({ node, id, epoch }: ServiceInstance): number {
  return crc32(JSON.stringify([node, id, epoch]));
}

/** Leaves out the entries that do not fit into `bytesMax`, and says how many these are. */
export function encodeReport(entries: readonly ReportEntry[], bytesMax: number): Uint8Array {
  const count = Math.min(entries.length, Math.max(0, Math.floor(bytesMax / entryBytes)));
  const isCut = count > 0 && count < entries.length;
  const fitting = entries.slice(0, isCut ? count - 1 : count);
  const view = new DataView(new ArrayBuffer(count * entryBytes));
  const write = (at: number, fingerprint: number, code: number, value: number): void => {
    view.setUint32(at * entryBytes, fingerprint);
    view.setUint8(at * entryBytes + 4, code);
    view.setUint32(at * entryBytes + 5, value);
  };
  for (const [at, { fingerprint, reason, ageMs }] of fitting.entries())
    write(at, fingerprint, reasons.indexOf(reason), Math.round(ageMs / 1_000));
  if (isCut) write(fitting.length, 0, unlistedCode, entries.length - fitting.length);
  return new Uint8Array(view.buffer);
}

/** Skips an entry that is cut off, or whose reason only a later release knows. */
export function decodeReport(bytes: Uint8Array): Report {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const entries: ReportEntry[] = [];
  let unlisted = 0;
  for (let at = 0; at + entryBytes <= bytes.length; at += entryBytes) {
    const code = view.getUint8(at + 4);
    const value = view.getUint32(at + 5);
    const reason = reasons[code];
    if (code === unlistedCode) unlisted = value;
    if (reason !== undefined)
      entries.push({ fingerprint: view.getUint32(at), reason, ageMs: value * 1_000 });
  }
  return { entries, unlisted };
}
