/** Builds the environment and the standard input that describe an event to a script. */

import { Buffer } from 'node:buffer';

import { unmapIp } from '../../model/addresses/address.ts';
import type { Member, Tags } from '../../model/members/member.ts';
import type { AgentEvent } from '../../ports/rpc/backend.ts';
import type { Environment } from '../agent-parts.ts';

/** The information about this node that scripts receive. */
export interface ScriptSelf {
  readonly name: string;
  readonly tags: Tags;
}

/** Returns the inherited environment plus the `SERF_…` variables. */
export function scriptEnvironment(
  event: AgentEvent,
  self: ScriptSelf,
  inherited: Environment,
): Record<string, string | undefined> {
  const environment: Record<string, string | undefined> = {
    ...inherited,
    SERF_EVENT: event.kind,
    SERF_SELF_NAME: self.name,
    SERF_SELF_ROLE: self.tags.get('role') ?? '',
  };
  for (const [name, value] of self.tags) environment[`SERF_TAG_${variableName(name)}`] = value;
  if (event.kind === 'user') {
    environment['SERF_USER_EVENT'] = event.name;
    environment['SERF_USER_LTIME'] = String(event.time);
  } else if (event.kind === 'query') {
    environment['SERF_QUERY_NAME'] = event.name;
    environment['SERF_QUERY_LTIME'] = String(event.time);
  }
  return environment;
}

/** Converts a tag name to an upper-case variable name. As in Serf, characters other than A-Z and 0-9 become `_`. */
function variableName(tag: string): string {
  return Array.from(tag, (character) => {
    const upper = character.toUpperCase();
    // One character can expand to several in upper case (`ß` to `SS`). As in Serf, such a character becomes one `_`.
    return /^[A-Z0-9_]$/.test(upper) ? upper : '_';
  }).join('');
}

/**
 * Returns a script's standard input. For a membership event, the input has one line per member. For a user event or a
 * query, the input is the payload with a final newline.
 */
export function scriptInput(event: AgentEvent): Uint8Array {
  if (event.kind !== 'user' && event.kind !== 'query') {
    return Buffer.from(event.members.map(memberLine).join(''));
  }
  const { payload } = event;
  const newline = 10;
  if (payload.length === 0 || payload.at(-1) === newline) return payload;
  return Buffer.concat([payload, Buffer.of(newline)]);
}

/** Formats a member's name, IP, role and tags, separated by tabs. Unlike Serf, sorts the tags by name. */
function memberLine({ name, ip, tags }: Member): string {
  const pairs = [...tags].map(([key, value]) => `${key}=${value}`).toSorted();
  const fields = [clean(name), unmapIp(ip), clean(tags.get('role') ?? ''), clean(pairs.join(','))];
  return `${fields.join('\t')}\n`;
}

function clean(text: string): string {
  return text.replaceAll('\t', String.raw`\t`).replaceAll('\n', String.raw`\n`);
}

/** Returns the event's name as in Serf's log: `member-join`, `user-event: deploy`, `query: uptime`. */
export function eventText(event: AgentEvent): string {
  if (event.kind === 'user') return `user-event: ${event.name}`;
  return event.kind === 'query' ? `query: ${event.name}` : event.kind;
}
