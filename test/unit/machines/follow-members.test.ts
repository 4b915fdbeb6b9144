import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { assign, createActor, setup } from 'xstate';
import type { AnyActorRef } from 'xstate';
import { followMembers } from '../../../src/machines/index.ts';
import type { FollowedNode, MembersEvent } from '../../../src/machines/index.ts';
import { Deferred } from '../../../src/utils/deferred.ts';
import type { Fact } from '../../../src/model/members/fact.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { storeAsInManual } from '../../support/fakes/storing-recipe.ts';
import { arrival, cause, claim, fact } from '../../support/engine/facts.ts';

const alive = arrival();
const suspicion = [fact({ kind: 'node-suspected', incarnation: 1, from: 'db' })];
const refutation = [fact({ kind: 'node-refuted', ...claim(2) })];
const intent = [fact({ kind: 'member-leaving', statusTime: 1 })];
const failure = [
  fact({ kind: 'node-failed', incarnation: 2, from: 'db' }),
  fact({ kind: 'member-failed' }),
];
const leave = [
  fact({ kind: 'node-left', incarnation: 2 }),
  fact({ kind: 'member-left', statusTime: 1, forced: false }),
];
const reap = [fact({ kind: 'node-forgotten' }), fact({ kind: 'member-reaped', reason: 'prune' })];
const newTags = [
  fact({ kind: 'node-refreshed', ...claim(2, 'db') }),
  fact({ kind: 'member-updated', previousTags: claim(1).tags }),
];
const elsewhere = [
  fact({ kind: 'node-joined', ...claim(1), address: { ip: '127.0.0.1', port: 1 } }),
  ...alive.slice(1),
];

function viewOf(...facts: (readonly Fact[])[]): MemberView {
  const view = new MemberView();
  view.apply(facts.flat());
  return view;
}

const stored = (actor: AnyActorRef): string => JSON.stringify(actor.getPersistedSnapshot());

/** A parent that is not yet started. `events` has what it hears, and its context also what it heard before a restore. */
function parentOf(node: FollowedNode, json?: string) {
  const events: MembersEvent[] = [];
  const types = {} as { events: MembersEvent; context: { log: string[] } };
  const machine = setup({
    types,
    actors: { cluster: followMembers(node) },
  }).createMachine({
    context: { log: [] },
    invoke: { id: 'cluster', src: 'cluster' },
    on: {
      'member.*': {
        actions: [
          ({ event }) => events.push(event),
          assign(({ context, event }) => ({
            log: [...context.log, `${event.member.name} ${event.type}`],
          })),
        ],
      },
    },
  });
  const actor = createActor(machine, json === undefined ? {} : { snapshot: JSON.parse(json) });
  const heard = (): string => events.map(({ type }) => type.slice('member.'.length)).join(' ');
  return { actor, events, heard };
}

const storedOn = (node: FollowedNode): string => stored(parentOf(node).actor.start());

describe('followMembers', () => {
  it('begins with the members that are there at its start, each in its state', () => {
    const view = viewOf(alive, failure);
    const { actor, events } = parentOf(view);
    view.apply(arrival('db'));
    actor.start();
    expect(events).toEqual([
      { type: 'member.failed', member: view.members.get('web'), from: 'none' },
      { type: 'member.alive', member: view.members.get('db'), from: 'none' },
    ]);
  });

  it('sends one event for each state and for new tags, and is done when the node closes', () => {
    const view = viewOf();
    const { actor, events, heard } = parentOf(view);
    actor.start();
    view.apply([alive, suspicion, refutation, newTags, failure, alive, intent, leave, reap].flat());
    expect(heard()).toBe('alive suspect alive updated failed alive leaving left none');
    expect(events[1]).toMatchObject({ from: 'alive', cause });
    expect(events[3]).toMatchObject({
      previous: claim(1).tags,
      member: { tags: claim(1, 'db').tags },
    });
    view.close();
    expect(actor.getSnapshot().children['cluster']?.getSnapshot().status).toBe('done');
  });

  it('reads only the member that has changed', () => {
    const view = viewOf(alive, ...Array.from({ length: 100 }, (_, at) => arrival(`n${at}`)));
    const node = { members: view.members, status$: view.status$, member$: view.member$ };
    const { actor, events } = parentOf(node);
    actor.start();
    const get = vi.fn<FollowedNode['members']['get']>((name) => view.members.get(name));
    Object.assign(node, { members: { get } });
    view.apply(failure);
    expect(events).toHaveLength(102);
    expect(get.mock.calls).toEqual([['web'], ['web']]);
    actor.stop();
    view.apply(alive);
    expect(get).toHaveBeenCalledTimes(2);
  });

  it('emits its events, and can be restored, without a parent', () => {
    const first = createActor(followMembers(viewOf(alive))).start();
    const logic = followMembers(viewOf(alive, failure));
    const actor = createActor(logic, { snapshot: JSON.parse(stored(first)) });
    const states: string[] = [];
    actor.on('member.failed', ({ from }) => states.push(from));
    actor.start();
    expect(states).toEqual(['alive']);
  });

  it('sends nothing more once its parent has stopped it', () => {
    const view = viewOf(alive, suspicion);
    const late = vi.fn<() => void>();
    const machine = setup({ actors: { cluster: followMembers(view) } }).createMachine({
      initial: 'waiting',
      states: {
        waiting: { invoke: { src: 'cluster' }, on: { 'member.alive': 'served' } },
        served: { on: { 'member.*': { actions: late } } },
      },
    });
    const actor = createActor(machine).start();
    view.apply([fact({ kind: 'node-refuted', ...claim(2, 'db') })]);
    expect(actor.getSnapshot().value).toBe('served');
    expect(late).not.toHaveBeenCalled();
  });

  it('refuses a node that was not awaited', () => {
    expect(() => followMembers(Promise.resolve(viewOf()) as never)).toThrow(
      'Option node is not valid: a promise that was not awaited.',
    );
  });
});

describe('a parent that is restored on another node', () => {
  it.each([
    ['', 'is unchanged', [alive], [alive]],
    ['alive', 'has joined', [], [alive]],
    ['failed', 'has died', [alive], [alive, failure]],
    ['failed', 'has died with new tags', [alive], [alive, newTags, failure]],
    ['failed', 'has died again, elsewhere', [alive, failure], [elsewhere, failure]],
    ['failed alive', 'has moved', [alive], [elsewhere]],
    ['failed none', 'was alive and is forgotten', [alive], []],
    ['left none', 'was leaving and is forgotten', [alive, intent], []],
    ['none', 'had failed and is forgotten', [alive, failure], []],
    ['updated', 'has new tags', [alive], [alive, newTags]],
    ['alive updated', 'has recovered with new tags', [alive, suspicion], [alive, newTags]],
  ])('hears "%s" of a member that %s', (expected, _, before, now) => {
    const { actor, events, heard } = parentOf(viewOf(...now), storedOn(viewOf(...before)));
    actor.start();
    expect(heard()).toBe(expected);
    for (const { member } of events) expect(member.tags.has('role')).toBe(true);
  });

  it('hears each event once, even if it was stored while events waited in its mailbox', () => {
    const view = viewOf(elsewhere, arrival('new'));
    const { actor } = parentOf(view, storedOn(viewOf(alive, arrival('old'))));
    const snapshots: string[] = [];
    actor.subscribe(() => snapshots.push(stored(actor)));
    const { log } = actor.start().getSnapshot().context;
    expect(snapshots).toHaveLength(6);
    for (const json of snapshots) {
      const again = parentOf(view, json);
      expect(again.actor.start().getSnapshot().context.log).toEqual(log);
      for (const { member } of again.events) expect(member.tags.has('role')).toBe(true);
    }
  });

  it('follows the new node, even if it was stored after the old one had closed', () => {
    const old = viewOf(alive);
    const first = parentOf(old).actor.start();
    old.close();
    const { actor, heard } = parentOf(viewOf(alive, failure), stored(first));
    actor.start();
    expect(heard()).toBe('failed');
  });

  it('hears of a missing member only once the node has joined', async () => {
    const joined = new Deferred();
    const view = Object.assign(viewOf(), { isReady: false, ready: () => joined.promise });
    const { actor, events, heard } = parentOf(view, storedOn(viewOf(alive, arrival('db'))));
    actor.start();
    view.apply(alive);
    expect(events).toEqual([]);
    joined.resolve();
    await joined.promise;
    expect(heard()).toBe('failed none');
    expect(events[0]?.member).toMatchObject({ name: 'db', status: 'failed' });
  });
});

describe("the manual's code that stores a machine", () => {
  function start(view: MemberView) {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const saves: string[] = [];
    const stop = storeAsInManual(parentOf(view).actor.logic, (json) => saves.push(json));
    return { saves, stop };
  }

  it('saves a start among many members once, with all of them', () => {
    const view = viewOf(...Array.from({ length: 100 }, (_, at) => arrival(`member-${at}`)));
    const { saves } = start(view);
    vi.advanceTimersByTime(10_000);
    expect(saves).toEqual([storedOn(view)]);
  });

  it('saves the last change at the stop, and never the stopped machine', () => {
    const view = viewOf();
    const { saves, stop } = start(view);
    view.apply(alive);
    stop();
    vi.advanceTimersByTime(10_000);
    expect(saves).toEqual([storedOn(view)]);
  });
});
