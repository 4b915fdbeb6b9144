/** After any damage to a follower's part of a snapshot, its parent still hears of the members. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createActor, createMachine } from 'xstate';
import type { AnyActorLogic, AnyEventObject } from 'xstate';

import { followMember, followMembers } from '../../../src/machines/index.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { cases } from '../../support/runner/cases.ts';
import { arrival, fact } from '../../support/engine/facts.ts';

type Json = Record<string, unknown>;

/** Each damage removes or replaces one value, at any depth. */
const damages = fc.array(
  fc.record({
    place: fc.noBias(fc.nat(1_000)),
    value: fc.oneof(
      fc.constantFrom(undefined, null, '', '!', 'done', 'closed'),
      fc.jsonValue({ maxDepth: 2 }),
    ),
  }),
  { minLength: 1, maxLength: 4 },
);
type Damages = readonly { readonly place: number; readonly value: unknown }[];

function placesAt(holder: Json, key: string): (readonly [Json, string])[] {
  const value = holder[key];
  const keys = typeof value === 'object' && value !== null ? Object.keys(value) : [];
  return [[holder, key], ...keys.flatMap((inner) => placesAt(value as Json, inner))];
}

/** Stores a parent while `web` is suspect, and restores it on a node on which `web` is alive and then fails. */
function eventsAfter(drawn: Damages, followerOf: (node: MemberView) => AnyActorLogic) {
  const parentOf = (node: MemberView, events: AnyEventObject[]) =>
    createMachine({
      invoke: {
        id: 'follower',
        src: 'follower',
        onSnapshot: { actions: ({ event }) => events.push(event) },
      },
      on: { 'member.*': { actions: ({ event }) => events.push(event) } },
    }).provide({ actors: { follower: followerOf(node) } });

  const [before, after] = [new MemberView(), new MemberView()];
  before.apply([...arrival('web'), ...arrival('old')]);
  const first = createActor(parentOf(before, [])).start();
  before.apply([fact({ kind: 'node-suspected', incarnation: 1, from: 'db' })]);
  const snapshot = JSON.parse(JSON.stringify(first.getPersistedSnapshot()));
  for (const { place, value } of drawn) {
    const places = placesAt(snapshot.children.follower, 'snapshot');
    const [holder, key] = places[place % places.length]!;
    holder[key] = structuredClone(value);
  }

  const events: AnyEventObject[] = [];
  after.apply([...arrival('web'), ...arrival('new')]);
  createActor(parentOf(after, events), { snapshot: JSON.parse(JSON.stringify(snapshot)) }).start();
  after.apply([
    fact({ kind: 'node-failed', incarnation: 1, from: 'db' }),
    fact({ kind: 'member-failed' }),
  ]);
  return events;
}

const member = {
  name: expect.any(String),
  ip: expect.any(String),
  port: expect.any(Number),
  status: expect.stringMatching(/^(?:alive|suspect|failed)$/),
  tags: expect.any(Map),
  meta: expect.any(Uint8Array),
};

it('followMembers reports the present members and their changes after any damage to its snapshot', async () => {
  const property = fc.property(damages, (drawn) => {
    const events = eventsAfter(drawn, followMembers).filter((event) => 'member' in event);
    const statesOf = (name: string): string[] =>
      events
        .filter((event) => event['member'].name === name && event.type !== 'member.updated')
        .map(({ type }) => type);
    expect(statesOf('new')).toEqual(['member.alive']);
    expect(statesOf('web').slice(-2)).toEqual(['member.alive', 'member.failed']);
    for (const event of events) {
      expect(event['member']).toMatchObject(member);
      for (const tag of event['member'].tags.values()) expect(tag).toBeTypeOf('string');
    }
  });
  await fc.assert(property, { numRuns: cases(1_000) });
});

it('followMember reports its member’s status and changes after any damage to its snapshot', async () => {
  const property = fc.property(damages, (drawn) => {
    const snapshots = eventsAfter(drawn, (node) => followMember(node, 'web')).map(
      (event) => event['snapshot'],
    );
    expect([...new Set(snapshots.map(({ value }) => value))].slice(-2)).toEqual([
      'alive',
      'failed',
    ]);
    for (const { value, context } of snapshots.filter(
      (each) => each.context.change !== undefined,
    )) {
      expect(context.change).toMatchObject({ to: value, member });
    }
  });
  await fc.assert(property, { numRuns: cases(1_000) });
});
