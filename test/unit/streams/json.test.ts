/** Members and events are readable in JSON and can be compared, although they contain maps, bytes and large numbers. */

import assert from 'node:assert/strict';

import { pack, unpack } from 'msgpackr';
import pino from 'pino';
import { describe, expect, it } from 'vitest';
import { Inbox } from '../../../src/node/messaging/inbox.ts';
import { streamEvent } from '../../../src/ports/rpc/client/stream-event.ts';
import { serializableMap, serializableRecord } from '../../../src/streams/json.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { arrival, claim, fact, fold } from '../../support/engine/facts.ts';

function viewOf(...facts: readonly ReturnType<typeof fact>[]): MemberView {
  const view = new MemberView();
  view.apply(facts);
  return view;
}

const shown = {
  name: 'web',
  ip: '127.0.0.1',
  port: 7946,
  status: 'alive',
  tags: { role: 'web' },
  meta: 'd2Vi',
};

function json(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value));
}

describe('in JSON', () => {
  it('a member has its tags, address and status', () => {
    const { members, members$ } = viewOf(...arrival());
    expect(json(members.get('web'))).toMatchObject(shown);
    expect(json(members)).toMatchObject({ web: shown });
    expect(json(members$.getSnapshot())).toMatchObject([shown]);
    expect(json({ ...members.get('web') })).toMatchObject({ tags: shown.tags });
  });

  it('a member that is known only from a checkpoint is readable too', () => {
    const view = new MemberView();
    view.reset({ members: [...fold(...arrival()).values()] }, 9);
    expect(json(view.members.get('web'))).toMatchObject(shown);
  });

  it('an event has its members, and the tags before', () => {
    const view = viewOf(...arrival());
    const events: unknown[] = [];
    view.member$.subscribe((event) => events.push(json(event)));
    view.apply([
      fact({ kind: 'node-refreshed', ...claim(2, 'db') }),
      fact({ kind: 'member-updated', previousTags: claim(1).tags }),
    ]);
    expect(events).toMatchObject([{ members: [{ tags: { role: 'db' } }], previous: [shown.tags] }]);
  });

  it('a line of pino shows the same fields', () => {
    let line = '';
    const log = pino({ base: null }, { write: (text: string) => (line = text) });
    const member = viewOf(...arrival()).members.get('web');
    log.info({ member });
    expect(JSON.parse(line)).toMatchObject({ member: shown });
    log.info(member);
    expect(JSON.parse(line)).toMatchObject({ name: 'web', tags: shown.tags });
  });

  it('a payload is base64', () => {
    const inbox = new Inbox({
      name: 'a',
      log: pino({ enabled: false }),
      validateMessage: undefined,
    });
    const events: unknown[] = [];
    inbox.event$.subscribe((event) => events.push(json(event)));
    const payload = new TextEncoder().encode('hi');
    inbox.userEvent({ name: 'deploy', payload, time: 1, coalesce: false, at: 2 });
    expect(events).toMatchObject([{ name: 'deploy', payload: 'aGk=' }]);
  });

  it('a time that is no safe integer is a text', () => {
    const time = 2n ** 63n;
    const record = {
      Event: 'user',
      Name: 'x',
      LTime: time,
      Payload: null,
      Coalesce: true,
    } as never;
    expect(json(streamEvent(record, async () => undefined))).toEqual({
      kind: 'user',
      name: 'x',
      payload: '',
      time: '9223372036854775808',
      coalesce: true,
    });
  });
});

it('a value with toJSON is still cloned and compared as a plain value', () => {
  const tags = (): Map<string, string> => new Map([['__proto__', 'web']]);
  const bytes = (): Uint8Array => Uint8Array.of(1, 2);
  const value = serializableRecord({ tags: serializableMap(tags()), meta: bytes() });
  const plain = { tags: tags(), meta: bytes() };
  expect(value).toStrictEqual(plain);
  assert.deepEqual(value, plain);
  expect(structuredClone(value)).toStrictEqual(plain);
  expect(Object.keys(value.tags)).toEqual([]);
  expect(unpack(pack(value))).toEqual({ tags: { ['__proto_']: 'web' }, meta: Buffer.of(1, 2) });
  expect(JSON.stringify(value)).toBe('{"tags":{"__proto__":"web"},"meta":"AQI="}');
});
