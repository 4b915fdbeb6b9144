/** The RPC server encodes each member when its event arrives, and builds a coalesced event from those bytes. */

import { NEVER, Subject } from 'rxjs';
import { afterEach, expect, it, vi } from 'vitest';

import type { Member } from '../../../../src/model/members/member.ts';
import { rpcMember } from '../../../../src/ports/rpc/encoded-members.ts';
import { encodeValue } from '../../../../src/ports/rpc/messages.ts';
import { NodeBackend } from '../../../../src/ports/rpc/node-backend.ts';
import { memberEventRecord, memberShape } from '../../../../src/ports/rpc/protocol.ts';
import { EventCache } from '../../../../src/ports/rpc/server/event-cache.ts';
import { createSimulation } from '../../../../src/testing/index.ts';

afterEach(() => void vi.useRealTimers().restoreAllMocks());

it('no member is encoded at the end of a burst, and the event has the same bytes as a fresh encoding', () => {
  const sim = createSimulation({ seed: 1 });
  sim.startSettled(20);
  const members: Member[] = [...sim.liveNodes[0]!.members.values()];
  vi.useFakeTimers();
  const member$ = new Subject();
  const backend = new NodeBackend({ member$, event$: NEVER, query$: NEVER } as never);
  const records: Uint8Array[] = [];
  backend.event$.subscribe((event) => records.push(new EventCache().record(event as never)));
  for (const member of members) member$.next({ kind: 'member-join', at: 0, members: [member] });
  const write = vi.spyOn(memberShape, 'write');
  vi.runAllTimers();
  expect([members.length, write.mock.calls.length]).toEqual([20, 0]);
  const Members = members.map(rpcMember);
  expect(records).toEqual([encodeValue(memberEventRecord, { Event: 'member-join', Members })]);
});

it('an event has the current state of a member that a custom backend changes in place', () => {
  const sim = createSimulation({ seed: 1 });
  sim.startSettled(1);
  const member = { ...[...sim.liveNodes[0]!.members.values()][0]! };
  const events = new EventCache();
  for (const port of [1, 2]) {
    member.port = port;
    expect(events.record({ kind: 'member-update', members: [member] })).toEqual(
      encodeValue(memberEventRecord, { Event: 'member-update', Members: [rpcMember(member)] }),
    );
  }
});
