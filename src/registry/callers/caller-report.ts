/**
 * A member's answer to the callers' query. It has 9 bytes for each instance that the member avoids: the instance's
 * fingerprint (4), the reason (1), and the seconds since the member began to avoid it (4). Names would fill the one
 * packet of an answer after ten instances.
 */

import { crc32 } from 'node:zlib';

import type { AvoidanceReason } from '../../model/services/avoidance.ts';
import type { ServiceInstance } from '../api.ts';

export interface ReportEntry {
  readonly fingerprint: number;
  readonly reason: AvoidanceReason;
  readonly ageMs: number;
}

/** The position of a reason is its number on the wire. */
const reasons: readonly AvoidanceReason[] = ['slow', 'failing', 'outlier', 'refusing', 'silent'];

const entryBytes = 9;

/** It covers the epoch, because what callers say of one process says nothing of the process that replaces it. */
export function fingerprintOf({ node, id, epoch }: ServiceInstance): number {
  return crc32(JSON.stringify([node, id, epoch]));
}

/** Leaves out the entries that do not fit into `bytesMax`. */
export function encodeReport(entries: readonly ReportEntry[], bytesMax: number): Uint8Array {
  const fitting = entries.slice(0, Math.max(0, Math.floor(bytesMax / entryBytes)));
  const view = new DataView(new ArrayBuffer(fitting.length * entryBytes));
  for (const [at, { fingerprint, reason, ageMs }] of fitting.entries()) {
    view.setUint32(at * entryBytes, fingerprint);
    view.setUint8(at * entryBytes + 4, reasons.indexOf(reason));
    view.setUint32(at * entryBytes + 5, Math.round(ageMs / 1_000));
  }
  return new Uint8Array(view.buffer);
}

/** Skips an entry that is cut off, or whose reason only a later release knows. */
export function decodeReport(bytes: Uint8Array): readonly ReportEntry[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const entries: ReportEntry[] = [];
  for (let at = 0; at + entryBytes <= bytes.length; at += entryBytes) {
    const reason = reasons[view.getUint8(at + 4)];
    if (reason === undefined) continue;
    entries.push({
      fingerprint: view.getUint32(at),
      reason,
      ageMs: view.getUint32(at + 5) * 1_000,
    });
  }
  return entries;
}
