/** Formats members as text, as JSON, or as a table for a terminal. */

import { styleText } from 'node:util';

import { formatAddress } from '../../model/addresses/address.ts';
import type { AgentMember } from '../../ports/rpc/client/agent-member.ts';
import { columns } from './columns.ts';
import type { Terminal } from './command-context.ts';
import type { GoJson } from './go-json.ts';
import { byBytes, goJson, sorted } from './go-json.ts';
import { printable } from './printable.ts';

/** Sorts members by name. In Serf the order is random. */
export function byMemberName(members: readonly AgentMember[]): readonly AgentMember[] {
  return Array.from(members).sort((a, b) => byBytes(a.name, b.name));
}

/** Formats members as in Serf's text output. */
export function membersText(members: readonly AgentMember[], isDetailed: boolean): string {
  return columns(members.map((member) => cells(member, isDetailed)));
}

function cells(member: AgentMember, isDetailed: boolean): string[] {
  const { name, status, tags, delegate } = member;
  const pairs = Array.from(sorted(tags), ([key, value]) => `${key}=${value}`);
  const row = [name, formatAddress(member), status, pairs.join(',')];
  if (isDetailed) {
    row.push(`Protocol Version: ${delegate.current}`);
    row.push(`Available Protocol Range: [${delegate.min}, ${delegate.max}]`);
  }
  return row;
}

/** Formats members as in Serf's JSON output. */
export function membersJson(members: readonly AgentMember[]): string {
  const list = members.map((member): GoJson => {
    const { current, min, max } = member.delegate;
    return new Map<string, GoJson>([
      ['name', member.name],
      ['addr', formatAddress(member)],
      ['port', member.port],
      ['tags', sorted(member.tags)],
      ['status', member.status],
      ['protocol', sorted(Object.entries({ max, min, version: current }))],
    ]);
  });
  return goJson(new Map([['members', list.length === 0 ? null : list]]));
}

const header = ['NAME', 'ADDRESS', 'STATUS', 'TAGS'];
const statusColumn = 2;
const statusStyles = { alive: 'green', leaving: 'yellow', left: 'gray', failed: 'red' } as const;

/** Formats members as a table for a terminal, with a header and coloured statuses. Removes control characters. */
export function membersTable(
  members: readonly AgentMember[],
  isDetailed: boolean,
  { colour }: Terminal,
): string {
  if (members.length === 0) return 'no members';
  const rows = members.map((member) => cells(member, isDetailed).map(printable));
  return columns([header, ...rows], colour ? paint : undefined);
}

function paint(cell: string, column: number, row: number): string {
  if (row === 0) return styleText('bold', cell, { validateStream: false });
  if (column !== statusColumn) return cell;
  const style = Object.entries(statusStyles).find(([status]) => status === cell)?.[1];
  return style === undefined ? cell : styleText(style, cell, { validateStream: false });
}
