/** Formats a cluster event for `monitor`: in a readable form for a terminal, or else exactly as Serf does. */

import { formatAddress, ipToBytes } from '../../model/addresses/address.ts';
import type { AgentMember } from '../../ports/rpc/client/agent-member.ts';
import type { StreamEvent } from '../../ports/rpc/client/stream-event.ts';
import { sorted } from './go-json.ts';
import { goValue } from './go-value.ts';
import type { GoValue } from './go-value.ts';
import { printable } from './printable.ts';

/** Formats the event as Serf's Go client prints it, but with a fixed order of fields. Go's order is random. */
export function goEventText(event: StreamEvent): string {
  const fields = Object.entries(goFields(event)).map(
    ([name, value]) => `${name}: ${goValue(value)}`,
  );
  return `${['Event Info:', `Event: ${goValue(event.kind)}`, ...fields].join('\n\t')}\n`;
}

function goFields(event: StreamEvent): Readonly<Record<string, GoValue>> {
  switch (event.kind) {
    case 'user': {
      const { time: LTime, name: Name, payload: Payload, coalesce: Coalesce } = event;
      return { LTime, Name, Payload, Coalesce };
    }
    case 'query': {
      const { id: ID, time: LTime, name: Name, payload: Payload } = event;
      return { ID, LTime, Name, Payload };
    }
    case 'member-join':
    case 'member-leave':
    case 'member-failed':
    case 'member-update':
    case 'member-reap':
      return { Members: event.members.map(goMember) };
    default:
      return event satisfies never;
  }
}

function goMember(member: AgentMember): GoValue {
  const { name, ip, port, status, tags, protocol, delegate } = member;
  return new Map<string, GoValue>([
    ['Addr', ip === '' ? new Uint8Array(0) : ipToBytes(ip)],
    ['DelegateCur', delegate.current],
    ['DelegateMax', delegate.max],
    ['DelegateMin', delegate.min],
    ['Name', name],
    ['Port', port],
    ['ProtocolCur', protocol.current],
    ['ProtocolMax', protocol.max],
    ['ProtocolMin', protocol.min],
    ['Status', status],
    ['Tags', sorted(tags)],
  ]);
}

/** Formats the event as human-readable lines. */
export function eventText(event: StreamEvent): string {
  const fields = ['Event Info:', `Event: ${JSON.stringify(event.kind)}`, ...fieldsOf(event)];
  return `${fields.join('\n\t')}\n`;
}

function fieldsOf(event: StreamEvent): string[] {
  switch (event.kind) {
    case 'user': {
      const { time, name, payload, coalesce } = event;
      return [...common(time, name, payload), `Coalesce: ${coalesce}`];
    }
    case 'query': {
      const { id, time, name, payload } = event;
      return [`ID: ${id}`, ...common(time, name, payload)];
    }
    case 'member-join':
    case 'member-leave':
    case 'member-failed':
    case 'member-update':
    case 'member-reap':
      return event.members.map((member) => `Member: ${memberText(member)}`);
    default:
      return event satisfies never;
  }
}

function common(time: number | bigint, name: string, payload: Uint8Array): string[] {
  return [`LTime: ${time}`, `Name: ${JSON.stringify(name)}`, `Payload: ${payloadText(payload)}`];
}

function memberText(member: AgentMember): string {
  const tags = Array.from(sorted(member.tags), ([key, value]) => `${key}=${value}`);
  const parts = [member.name, formatAddress(member), member.status, tags.join(',')];
  return printable(parts.join('  ')).trimEnd();
}

/** Formats a payload as quoted text, or as hexadecimal if it is not valid UTF-8. */
function payloadText(payload: Uint8Array): string {
  try {
    return JSON.stringify(new TextDecoder('utf-8', { fatal: true }).decode(payload));
  } catch {
    return `0x${Buffer.from(payload).toString('hex')}`;
  }
}
