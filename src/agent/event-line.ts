/** Formats a membership event as a line of text or JSON. */

import { styleText } from 'node:util';

import { formatAddress } from '../model/addresses/address.ts';
import type { Member } from '../model/members/member.ts';
import { printable } from './commands/printable.ts';

export type LineKind =
  'member' | 'join' | 'leave' | 'failed' | 'update' | 'reap' | 'suspect' | 'refuted';

export interface EventLine {
  readonly kind: LineKind;
  readonly member: Member;
  readonly at: Date;
}

export interface LineFormat {
  readonly json: boolean;
  /** Whether the output is a terminal that shows colours. */
  readonly colour: boolean;
}

/** Formats the line, without a newline. Replaces control characters in text that came from the network. */
export function formatLine({ kind, member, at }: EventLine, { json, colour }: LineFormat): string {
  const { name, tags } = member;
  const address = formatAddress(member);
  if (json) {
    const record = { at: at.toISOString(), kind, name, address, status: member.status };
    return JSON.stringify({ ...record, tags: Object.fromEntries(tags) });
  }
  const label = kind.padEnd(8);
  const parts = [
    at.toTimeString().slice(0, 8),
    colour ? styleText(colours[kind], label, { validateStream: false }) : label,
    printable(name).padEnd(24),
    address.padEnd(21),
    [...tags].map(([key, value]) => printable(`${key}=${value}`)).join(' '),
  ];
  return parts.join('  ').trimEnd();
}

const colours = {
  member: 'gray',
  join: 'green',
  leave: 'blue',
  failed: 'red',
  update: 'cyan',
  reap: 'gray',
  suspect: 'yellow',
  refuted: 'yellow',
} as const satisfies Record<LineKind, string>;
