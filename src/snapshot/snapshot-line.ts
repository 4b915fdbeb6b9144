/**
 * Formats and parses the lines of a snapshot file. The format is the same as in Serf, so that Serf's Go agent and
 * Folkmoot can start from each other's files.
 */

import type { Address } from '../model/addresses/address.ts';
import { formatAddress, parseIp } from '../model/addresses/address.ts';
import { lastLamportTime } from '../model/members/lamport.ts';
import type { LamportTime } from '../model/members/lamport.ts';
import { portMax } from '../model/addresses/default-ports.ts';

export type ClockKind = 'clock' | 'event-clock' | 'query-clock';

export type SnapshotRecord =
  /** The member is alive at this address. If a member has several such lines, the last one applies. */
  | { readonly kind: 'alive'; readonly name: string; readonly address: Address }
  /** The member left or failed. */
  | { readonly kind: 'not-alive'; readonly name: string }
  /** The member at this address has failed. The line starts with `#`, so Serf skips it. */
  | { readonly kind: 'failed'; readonly name: string; readonly address: Address }
  /** The latest value of a Lamport clock. Serf has one clock each for membership, user events and queries. */
  | { readonly kind: ClockKind; readonly time: LamportTime }
  /** This node left gracefully. All earlier lines are ignored, unless `rejoinAfterLeave` is set. */
  | { readonly kind: 'leave' };

/** Why a line is ignored. */
export type LineFault = 'bad-address' | 'bad-name' | 'bad-number' | 'unrecognised';

export type ParsedLine =
  | SnapshotRecord
  /** A comment, or a coordinate written by an old version of Serf. */
  | { readonly kind: 'ignored' }
  | { readonly kind: 'faulty'; readonly fault: LineFault };

/** Converts between text and bytes, without corrupting names that are invalid UTF-8. See `wire/text.ts`. */
export interface TextCodec {
  encode(text: string): Uint8Array;
  decode(bytes: Uint8Array): string;
}

const failedPrefix = '# failed: ';

/** Maximum length of a member name in the file, in UTF-16 units. Serf's own limit is 128 bytes. */
export const nameUnitsMax = 4_096;

/** Maximum size of a line that can be read, not counting the line break. Every line that Folkmoot writes is shorter. */
export const lineBytesMax = 3 * nameUnitsMax + 128;

/** Maximum Lamport time in a snapshot. It is below `Number.MAX_SAFE_INTEGER`, so that clocks can keep counting. */
export const snapshotTimeMax = lastLamportTime;

/**
 * Formats a record as a line, including its line break. Returns `undefined` if the name is unsafe. Serf's format has no
 * escapes, so a name that contains a line break could forge other lines.
 */
export function formatLine(record: SnapshotRecord): string | undefined {
  switch (record.kind) {
    case 'alive':
      if (!isRecordable(record.name)) return undefined;
      return `alive: ${record.name} ${formatAddress(record.address)}\n`;
    case 'failed':
      if (!isRecordable(record.name)) return undefined;
      return `${failedPrefix}${record.name} ${formatAddress(record.address)}\n`;
    case 'not-alive':
      return isRecordable(record.name) ? `not-alive: ${record.name}\n` : undefined;
    case 'clock':
    case 'event-clock':
    case 'query-clock':
      return `${record.kind}: ${record.time}\n`;
    case 'leave':
      return 'leave\n';
    default:
      return record satisfies never;
  }
}

/** Parses one line. The caller must remove the line break first. Never throws. */
export function parseLine(line: string): ParsedLine {
  if (line === 'leave') return { kind: 'leave' };
  if (line.startsWith(failedPrefix)) {
    const parsed = parseAlive(line.slice(failedPrefix.length));
    return parsed.kind === 'alive' ? { ...parsed, kind: 'failed' } : { kind: 'ignored' };
  }
  if (line.startsWith('#') || line.startsWith('coordinate: ')) return { kind: 'ignored' };
  const colon = line.indexOf(': ');
  const value = line.slice(colon + 2);
  const kind = line.slice(0, Math.max(0, colon));
  switch (kind) {
    case 'alive':
      return parseAlive(value);
    case 'not-alive':
      return isRecordable(value) ? { kind, name: value } : faulty('bad-name');
    case 'clock':
    case 'event-clock':
    case 'query-clock':
      return parseTime(kind, value);
    default:
      return faulty('unrecognised');
  }
}

/** Parses an address such as `127.0.0.1:7946` or `[::1]:7946`; returns `undefined` if it is invalid. */
export function parseAddress(text: string): Address | undefined {
  const parts = /^(?:\[(?<ip6>[^\]]+)\]|(?<ip4>[^:]+)):(?<port>\d{1,5})$/.exec(text)?.groups;
  if (parts === undefined) return undefined;
  const ip = parseIp(parts['ip6'] ?? parts['ip4'] ?? '');
  const port = Number(parts['port']);
  return ip === undefined || port > portMax ? undefined : { ip, port };
}

/**
 * Whether a member name is safe to write to the snapshot. A name that contains `alive: ` is refused as corrupt.
 * Such a name appears when Serf appends a new line directly after an incomplete line.
 */
export function isRecordable(name: string): boolean {
  return (
    name !== '' && name.length <= nameUnitsMax && !name.includes('\n') && !name.includes('alive: ')
  );
}

/** Parses `NAME ADDRESS`. Splits at the last space, because a name can contain spaces but an address cannot. */
function parseAlive(value: string): ParsedLine {
  const blank = value.lastIndexOf(' ');
  const address = blank < 0 ? undefined : parseAddress(value.slice(blank + 1));
  if (address === undefined) return faulty('bad-address');
  const name = value.slice(0, blank);
  return isRecordable(name) ? { kind: 'alive', name, address } : faulty('bad-name');
}

function parseTime(kind: ClockKind, value: string): ParsedLine {
  const time = /^\d{1,20}$/.test(value) ? Number(value) : Infinity;
  return time <= snapshotTimeMax ? { kind, time } : faulty('bad-number');
}

function faulty(fault: LineFault): ParsedLine {
  return { kind: 'faulty', fault };
}
