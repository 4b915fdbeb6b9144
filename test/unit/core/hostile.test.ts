/** Hostile messages can neither fill a node's memory nor flood its log. */

import { describe, expect, it } from 'vitest';

import { nodeNameLengthMax } from '../../../src/core/bounds.ts';
import { userEventBytesHardMax } from '../../../src/model/messages/message-bounds.ts';
import { delegateCallBytesMax } from '../../../src/core/membership/delegate-calls.ts';
import { windowBytesMax } from '../../../src/core/messaging/lamport-window.ts';
import type { PushPull } from '../../../src/model/messages/message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Harness } from '../../support/engine/harness.ts';
import { alive } from '../../support/engine/messages.ts';
import { asked, heard, reply } from '../../support/engine/query-messages.ts';

const event = (time: number, payload: Uint8Array) =>
  ({ kind: 'user-event', name: 'x', time, payload, coalesce: false }) as const;

const drops = (node: Harness) => node.engine.stats().drops;

const notes = (node: Harness): string[] =>
  node.outputs.flatMap((output) => (output.kind === 'note' ? [output.note.text] : []));

/** What this node holds for replay, as it is offered to others. */
function offeredBytes(node: Harness): number {
  const nothing = {
    kind: 'push-pull',
    join: false,
    nodes: [],
    userState: new Uint8Array(0),
  } as const;
  return node.pushPullReply(nothing).userState.length;
}

describe('a message that is too large for any packet', () => {
  const large = new Uint8Array(userEventBytesHardMax);

  it('is not taken, as an event or a query', () => {
    const node = new Harness();
    node.hear('b', event(1, large));
    node.hear('b', heard({ payload: large }));
    expect(drops(node)).toEqual({ 'too-large': 2 });
    expect(node.outputs.some(({ kind }) => kind === 'user-event' || kind === 'query')).toBe(false);
  });

  it('is not taken from a state either', () => {
    const node = new Harness();
    const userState = codec.encodeSerf({
      kind: 'serf-state',
      time: 1,
      statusTimes: null,
      leftMembers: null,
      eventTime: 2,
      events: [{ time: 1, events: [{ name: 'x', payload: large }] }],
      queryTime: 1,
    });
    node.pushPullReply({ kind: 'push-pull', join: false, nodes: [], userState });
    expect(drops(node)).toEqual({ 'too-large': 1 });
  });

  it('is delivered locally if it is within Serf’s limit, and is not queued for gossip', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', event(1, new Uint8Array(2000)));
    expect(node.outputs.filter(({ kind }) => kind === 'user-event')).toHaveLength(1);
    expect(node.engine.stats().eventQueue).toBe(0);
    expect(drops(node)).toEqual({ 'too-large': 1 });
  });
});

it('events that fill the memory push out the oldest, and a push/pull can still carry them', () => {
  const node = new Harness();
  const times = 500;
  const each = 8;
  const payload = (item: number): Uint8Array => new Uint8Array(9000).fill(item);
  for (let time = 1; time <= times; time += 1) {
    for (let item = 0; item < each; item += 1) node.hear('b', event(time, payload(item)));
  }
  expect(times * each * 9000).toBeGreaterThan(2 * windowBytesMax);
  expect(offeredBytes(node)).toBeLessThan(1.1 * windowBytesMax);
  node.clear();
  // The oldest count as seen, the newest are known.
  node.hear('b', event(1, payload(99)));
  node.hear('b', event(times, payload(0)));
  expect(node.outputs.filter(({ kind }) => kind === 'user-event')).toEqual([]);
});

it('names that no packet could carry are not kept, in any kind of message', () => {
  const node = new Harness();
  const name = 'x'.repeat(nodeNameLengthMax + 1);
  node.hear('b', alive('b'), alive(name));
  node.hear('b', { kind: 'suspect', incarnation: 1, node: 'b', from: name });
  node.hear('b', { kind: 'dead', incarnation: 1, node: 'b', from: name });
  node.hear('b', { kind: 'join-intent', time: 1, node: name });
  node.hear('b', { kind: 'leave-intent', time: 2, node: name, prune: false });
  node.command({
    kind: 'query',
    name: 'load',
    payload: new Uint8Array(0),
    filters: [],
    requestAck: true,
    relayFactor: 0,
    timeoutMs: undefined,
  });
  node.hear('b', reply(asked(node), name, undefined));
  expect(drops(node)).toEqual({ 'bad-name': 6 });
  expect(node.member('b')?.status).toBe('alive');
});

it('a warning that outsiders can trigger at any rate is logged once a minute', () => {
  const node = new Harness();
  node.hear('b', alive('b'));
  const refused: PushPull = {
    kind: 'push-pull',
    join: false,
    nodes: [{ ...alive('c'), name: 'c', state: 0, versions: null }],
    userState: new Uint8Array(0),
  };
  const attack = (): void => {
    for (let incarnation = 1; incarnation < 100; incarnation += 1) {
      node.pushPullReply(refused);
      const claimed = node.engine.stats().incarnation;
      node.hear('b', { kind: 'suspect', incarnation: claimed, node: 'a', from: `n${incarnation}` });
    }
  };
  attack();
  expect(notes(node).toSorted()).toEqual([
    'refused a remote state',
    'refuting a message about this node',
  ]);
  node.now += 60_000;
  attack();
  expect(notes(node)).toHaveLength(4);
  expect(node.engine.stats().refutations).toBe(198);
});

it('states that wait for a merge delegate are limited in number, and copy their bytes', () => {
  const consults = { merge: true, alive: false, timeoutMs: 1000, acceptOnTimeout: false };
  const node = new Harness({ consults });
  const userState = new Uint8Array(delegateCallBytesMax / 4 - 1).fill(0xff);
  const offer = { kind: 'push-pull', join: true, nodes: [], userState } as const;
  for (let count = 0; count < 6; count += 1) node.pushPullReply(offer);
  expect(node.outputs.filter(({ kind }) => kind === 'consult')).toHaveLength(4);
  // What it was read from is used again meanwhile.
  userState.fill(0);
  node.input({ kind: 'verdict', consult: 1, verdict: { accept: true } });
  expect(drops(node)).toEqual({ 'unknown-type': 1 });
  node.pushPullReply(offer);
  expect(node.outputs.filter(({ kind }) => kind === 'consult')).toHaveLength(5);
});
