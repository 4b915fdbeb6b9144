import { describe, expect, expectTypeOf, it } from 'vitest';
import { assign, createActor, setup } from 'xstate';
import type { ActorRefFrom, SnapshotFrom } from 'xstate';
import { followMember } from '../../../src/machines/index.ts';
import type { Member } from '../../../src/model/members/member.ts';
import type { LifecycleState } from '../../../src/model/members/status-change.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { arrival, claim, fact } from '../../support/engine/facts.ts';

const suspicion = fact({ kind: 'node-suspected', at: 2, incarnation: 1, from: 'db' });
const refutation = fact({ kind: 'node-refuted', at: 3, ...claim(2) });
const failure = [
  fact({ kind: 'node-failed', at: 4, incarnation: 2, from: 'db' }),
  fact({ kind: 'member-failed', at: 4 }),
];
const reaped = [
  fact({ kind: 'node-forgotten', at: 5 }),
  fact({ kind: 'member-reaped', at: 6, reason: 'failed-timeout' }),
];

/** What a node shows, with a member `web` that is alive. */
function newView(): MemberView {
  const view = new MemberView();
  view.apply(arrival());
  return view;
}

describe('a member that is followed', () => {
  it('starts in the member’s current state', () => {
    const view = newView();
    const actor = createActor(followMember(view, 'web')).start();
    expect(actor.getSnapshot().value).toBe('alive');
    expect(actor.getSnapshot().context).toEqual({
      member: view.members.get('web'),
      change: undefined,
    });
    expect(createActor(followMember(view, 'nobody')).start().getSnapshot().value).toBe('none');
  });

  it('emits each change with its cause, through reap and return, and ends with the node', () => {
    const view = newView();
    const actor = createActor(followMember(view, 'web'));
    const heard: string[] = [];
    actor.on('*', ({ type, from, cause }) => heard.push(`${from} > ${type}: ${cause.kind}`));
    actor.start();
    const states = [[suspicion], [refutation], failure, reaped, arrival()].map((facts) => {
      view.apply(facts);
      const { value, context } = actor.getSnapshot();
      expect(context.member).toBe(view.members.get('web'));
      return value;
    });
    expect(states).toEqual(['suspect', 'alive', 'failed', 'none', 'alive']);
    expect(heard).toEqual([
      'alive > suspect: gossip',
      'suspect > alive: gossip',
      'alive > failed: gossip',
      'failed > none: gossip',
      'none > alive: gossip',
    ]);
    view.close();
    expect(actor.getSnapshot()).toMatchObject({ status: 'done', value: 'closed' });
  });

  it('shows new tags without a change of its state', () => {
    const view = newView();
    const actor = createActor(followMember(view, 'web')).start();
    view.apply([
      fact({ kind: 'node-refreshed', at: 2, ...claim(2, 'db') }),
      fact({ kind: 'member-updated', at: 2, previousTags: new Map([['role', 'web']]) }),
    ]);
    expect(actor.getSnapshot().context.member?.tags.get('role')).toBe('db');
    expect(actor.getSnapshot().context.change).toBeUndefined();
  });

  it('starts in the state that the member has at the start of the actor, not at its creation', () => {
    const view = newView();
    const [web, db] = ['web', 'db'].map((name) => createActor(followMember(view, name)));
    view.apply([...failure, ...arrival('db')]);
    expect(web?.start().getSnapshot().value).toBe('failed');
    expect(db?.start().getSnapshot().value).toBe('alive');
  });

  it('runs the provided actions, also for its first state', () => {
    const view = newView();
    const ran: string[] = [];
    const followed = followMember(view, 'web').provide({
      actions: {
        onNone: () => ran.push('none'),
        onAlive: () => ran.push('alive'),
        onSuspect: ({ context }) => ran.push(`suspect since ${context.change?.at}`),
      },
    });
    createActor(followed).start();
    view.apply([suspicion, refutation]);
    expect(ran).toEqual(['alive', 'suspect since 2', 'alive']);
  });

  it('has a state whose type is a lifecycle state or closed', () => {
    type Followed = SnapshotFrom<ReturnType<typeof followMember>>;
    expectTypeOf<Followed['value']>().toEqualTypeOf<LifecycleState | 'closed'>();
    expectTypeOf<Followed['context']['member']>().toEqualTypeOf<Member | undefined>();
  });
});

describe('a machine of the user', () => {
  /** Works for as long as the member is well. */
  function workerOf(view: MemberView) {
    const types = {} as { context: { reasons: readonly string[] } };
    return setup({
      types,
      actors: { member: followMember(view, 'web') },
    }).createMachine({
      initial: 'working',
      context: { reasons: [] },
      invoke: {
        src: 'member',
        onSnapshot: [
          { guard: ({ event }) => event.snapshot.value === 'alive', target: '.working' },
          {
            target: '.elsewhere',
            actions: assign(({ context, event }) => {
              const { change } = event.snapshot.context;
              return { reasons: [...context.reasons, `${change?.to}: ${change?.cause.kind}`] };
            }),
          },
        ],
        onDone: '.over',
      },
      states: { working: {}, elsewhere: {}, over: { type: 'final' } },
    });
  }

  it('invokes a follower, and reacts to its states', () => {
    const view = newView();
    const actor = createActor(workerOf(view)).start();
    expect(actor.getSnapshot().value).toBe('working');
    view.apply([suspicion]);
    expect(actor.getSnapshot().value).toBe('elsewhere');
    expect(actor.getSnapshot().context.reasons).toEqual(['suspect: gossip']);
    view.apply([refutation]);
    expect(actor.getSnapshot().value).toBe('working');
    view.close();
    expect(actor.getSnapshot().status).toBe('done');
  });

  it('follows another member through provide, and unsubscribes when it stops', () => {
    const view = newView();
    view.apply(arrival('db'));
    const machine = workerOf(view).provide({ actors: { member: followMember(view, 'db') } });
    const actor = createActor(machine).start();
    view.apply([suspicion]);
    expect(actor.getSnapshot().value).toBe('working');
    actor.stop();
    view.apply([{ ...suspicion, name: 'db' }]);
    expect(actor.getSnapshot().value).toBe('working');
  });

  it('spawns a member for each name that it meets', () => {
    const view = newView();
    type Followed = ActorRefFrom<ReturnType<typeof followMember>>;
    const types = {} as {
      context: { members: readonly Followed[] };
      events: { type: 'watch'; name: string };
    };
    const board = setup({ types }).createMachine({
      context: { members: [] },
      on: {
        watch: {
          actions: assign(({ context, event, spawn }) => ({
            members: [...context.members, spawn(followMember(view, event.name))],
          })),
        },
      },
    });
    const actor = createActor(board).start();
    actor.send({ type: 'watch', name: 'web' });
    actor.send({ type: 'watch', name: 'db' });
    view.apply([suspicion]);
    const { members } = actor.getSnapshot().context;
    expect(members.map((member) => member.getSnapshot().value)).toEqual(['suspect', 'none']);
  });
});
