/** The events that an agent's stream emits. */

import { serializableRecord } from '../../../streams/json.ts';
import type { MemberEventKind } from '../event-filter.ts';
import type { StreamRecord } from '../protocol.ts';
import { agentMember } from './agent-member.ts';
import type { AgentMember } from './agent-member.ts';

/** A member event, user event or query from an agent's RPC stream. */
export type StreamEvent =
  | { readonly kind: MemberEventKind; readonly members: readonly AgentMember[] }
  | {
      readonly kind: 'user';
      readonly name: string;
      readonly payload: Uint8Array;
      readonly time: number | bigint;
      readonly coalesce: boolean;
    }
  | {
      readonly kind: 'query';
      /** The id that the agent assigned to the query. The id is valid only on this connection. */
      readonly id: number;
      readonly name: string;
      readonly payload: Uint8Array;
      readonly time: number | bigint;
      /** Responds to the query. You can respond only once, and only before the deadline. */
      respond(payload: Uint8Array): Promise<void>;
    };

const noBytes = new Uint8Array(0);

/** Converts a stream record to an event. Returns `undefined` if the kind of event is unknown. */
export function streamEvent(
  record: StreamRecord,
  respond: (id: number, payload: Uint8Array) => Promise<void>,
): StreamEvent | undefined {
  const { Event: kind, Name: name, LTime: time } = record;
  const payload = record.Payload ?? noBytes;
  switch (kind) {
    case 'member-join':
    case 'member-leave':
    case 'member-failed':
    case 'member-update':
    case 'member-reap':
      return { kind, members: (record.Members ?? []).map(agentMember) };
    case 'user':
      return serializableRecord({ kind, name, payload, time, coalesce: record.Coalesce });
    case 'query': {
      const id = Number(record.ID);
      return serializableRecord({
        kind,
        id,
        name,
        payload,
        time,
        respond: (answer) => respond(id, answer),
      });
    }
    default:
      return undefined;
  }
}
