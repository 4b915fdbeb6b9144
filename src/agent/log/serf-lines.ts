/** Logs the joins, departures and failures of members, with the same messages as Serf. */

import type { Subscription } from 'rxjs';

import { unmapIp } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { MemberEvent } from '../../streams/member-events.ts';

/** Logs the members that are alive at the start, and then each change. Stops at shutdown or on unsubscribe. */
export function logMembers(
  node: Pick<FolkmootNode, 'members' | 'member$' | 'suspicion$'>,
  logger: NodeLogger,
): Subscription {
  for (const member of node.members.values()) {
    if (member.status !== 'alive') continue;
    logger.info({ component: 'serf' }, `EventMemberJoin: ${nameAndIp(member)}`);
  }
  const shown = node.member$.subscribe((event) => {
    for (const member of event.members) {
      logger.info({ component: 'serf' }, memberLine(event, member));
    }
  });
  shown.add(
    node.suspicion$.subscribe(({ kind, members, cause }) => {
      // Log a suspected member only if this node's own probe of that member failed, as HashiCorp's memberlist does.
      if (kind !== 'member-suspect' || cause.kind !== 'probe') return;
      for (const { name } of members) {
        const text = `Suspect ${name} has failed, no acks received`;
        logger.info({ component: 'memberlist' }, text);
      }
    }),
  );
  return shown;
}

function memberLine({ kind, cause }: MemberEvent, member: Member): string {
  const who = nameAndIp(member);
  switch (kind) {
    case 'member-join':
      return `EventMemberJoin: ${who}`;
    case 'member-leave':
      // Add "(forced)" if this node ran `force-leave`, or if a gossiped leave message caused the event.
      return `EventMemberLeave${isForced(cause) ? ' (forced)' : ''}: ${who}`;
    case 'member-failed':
      return `EventMemberFailed: ${who}`;
    case 'member-update':
      return `EventMemberUpdate: ${member.name}`;
    case 'member-reap':
      return `EventMemberReap: ${member.name}`;
    default:
      return kind satisfies never;
  }
}

function nameAndIp({ name, ip }: Member): string {
  return `${name} ${unmapIp(ip)}`;
}

function isForced(cause: MemberEvent['cause']): boolean {
  return cause.kind === 'intent' || (cause.kind === 'command' && cause.command === 'force-leave');
}
