/** An agent logs member events in the same words as Serf. */

import { Subject } from 'rxjs';
import { expect, it } from 'vitest';

import { logMembers } from '../../../../src/agent/log/serf-lines.ts';
import type { MemberEvent, SuspicionEvent } from '../../../../src/streams/member-events.ts';
import { KeptLog, memberOf } from '../../../support/agents/handler-events.ts';

it('Serf’s lines name each member, and how it left', () => {
  const member$ = new Subject<MemberEvent>();
  const suspicion$ = new Subject<SuspicionEvent>();
  const log = new KeptLog();
  const here = memberOf({ name: 'self', ip: '::1' });
  const gone = { ...memberOf({ name: 'gone' }), status: 'failed' as const };
  const members = new Map([here, gone].map((member) => [member.name, member]));
  const logging = logMembers({ members, member$, suspicion$ }, log.logger);
  const about = { at: 0, members: [memberOf({ name: 'foo', ip: '::ffff:1.2.3.4' })] };
  const gossip = { kind: 'gossip', via: '1.2.3.4:7946' } as const;
  const intent = { kind: 'intent', time: 1, via: '1.2.3.4:7946' } as const;
  const report = { sequence: 1, startedAt: 0, timeoutMs: 500, relays: [], awareness: 0 };
  const probe = { kind: 'probe', report: { ...report, stream: 'failed' } } as const;
  member$.next({ kind: 'member-join', ...about, cause: gossip });
  member$.next({ kind: 'member-update', ...about, cause: gossip, previous: [new Map()] });
  suspicion$.next({ kind: 'member-suspect', ...about, cause: gossip });
  suspicion$.next({ kind: 'member-suspect', ...about, cause: probe });
  suspicion$.next({ kind: 'member-refuted', ...about, cause: gossip });
  member$.next({ kind: 'member-failed', ...about, cause: gossip });
  member$.next({ kind: 'member-leave', ...about, cause: intent });
  member$.next({
    kind: 'member-leave',
    ...about,
    cause: { kind: 'command', command: 'force-leave' },
  });
  member$.next({ kind: 'member-leave', ...about, cause: { kind: 'command', command: 'leave' } });
  member$.next({ kind: 'member-leave', ...about, cause: gossip });
  member$.next({ kind: 'member-reap', ...about, cause: { kind: 'expiry', afterMs: 1 } });
  logging.unsubscribe();
  member$.next({ kind: 'member-join', ...about, cause: gossip });
  expect(log.lines).toEqual([
    'info EventMemberJoin: self ::1',
    'info EventMemberJoin: foo 1.2.3.4',
    'info EventMemberUpdate: foo',
    'info Suspect foo has failed, no acks received',
    'info EventMemberFailed: foo 1.2.3.4',
    'info EventMemberLeave (forced): foo 1.2.3.4',
    'info EventMemberLeave (forced): foo 1.2.3.4',
    'info EventMemberLeave: foo 1.2.3.4',
    'info EventMemberLeave: foo 1.2.3.4',
    'info EventMemberReap: foo',
  ]);
});
