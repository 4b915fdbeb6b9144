import { expect, it } from 'vitest';

import type { PushPull } from '../../../../src/model/messages/message.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { alive } from '../../../support/engine/messages.ts';

/** A node never retires the message about itself. */
const ownAlive = 1;

/** A node that has heard of so many joins by gossip. */
function afterJoins(count: number, gossipMs = 400): Harness {
  const node = new Harness({
    gossipAtOnce: gossipMs > 0,
    probeIntervalMs: 1e9,
    pushPullIntervalMs: 1e9,
  });
  // A node's first push/pull has rules of its own.
  stateOf(node);
  for (let index = 0; index < count; index += 1) {
    node.hear('n', alive(`n${index}`));
    node.hear('n', { kind: 'join-intent', time: 5, node: `n${index}` });
  }
  node.advance(gossipMs);
  return node;
}

function stateOf(node: Harness): PushPull {
  return node.pushPullReply({
    kind: 'push-pull',
    join: false,
    nodes: [],
    userState: new Uint8Array(),
  });
}

it('a node with a gossip backlog stops repeating the joins that the partner of a push/pull knows', () => {
  const node = afterJoins(100);
  node.pushPullReply(stateOf(afterJoins(80)));
  expect(node.engine.queueSizes).toMatchObject({ nodeQueue: 20 + ownAlive, intentQueue: 20 });
});

it('a node with a gossip backlog makes one more push/pull in place of the gossip', () => {
  const node = afterJoins(100);
  node.pushPullReply(stateOf(afterJoins(100)));
  node.clear();
  node.advance(20_000);
  expect(node.exchanges()).toMatchObject([{ request: { kind: 'push-pull' } }]);
});

it('a node with a gossip backlog keeps gossiping newer messages, suspicions, deaths and leaves', () => {
  const node = afterJoins(100);
  const before = stateOf(afterJoins(100));
  node.hear('n', alive('n1', 2));
  node.hear('n', { kind: 'suspect', incarnation: 1, node: 'n2', from: 'n9' });
  node.hearAndVerify('n', { kind: 'dead', incarnation: 1, node: 'n3', from: 'n9' });
  node.hear('n', { kind: 'join-intent', time: 6, node: 'n4' });
  node.hear('n', { kind: 'leave-intent', time: 6, node: 'n5', prune: false });
  node.advance(100);
  node.pushPullReply(before);
  expect(node.engine.queueSizes).toMatchObject({ nodeQueue: 3 + ownAlive, intentQueue: 2 });
});

it('a node with a gossip backlog resumes gossiping alive messages once the cluster has stopped growing', () => {
  const node = afterJoins(100);
  node.pushPullReply(stateOf(node));
  expect(node.engine.queueSizes).toMatchObject({ nodeQueue: 100 + ownAlive, intentQueue: 0 });
});

it('a node with a gossip backlog keeps gossiping alive messages if it has returned from a failure itself', () => {
  const node = afterJoins(100);
  node.hear('n', { kind: 'dead', incarnation: 1, node: 'a', from: 'n9' });
  node.pushPullReply(stateOf(afterJoins(100)));
  expect(node.engine.queueSizes.nodeQueue).toBe(100 + ownAlive);
});

it.each([
  { what: 'were never sent', count: 100, gossipMs: 0 },
  { what: 'are few', count: 60, gossipMs: 400 },
])('a node with a gossip backlog keeps messages that $what', ({ count, gossipMs }) => {
  const node = afterJoins(count, gossipMs);
  const { queueSizes } = node.engine;
  expect(queueSizes.intentQueue).toBeGreaterThan(50);
  node.pushPullReply(stateOf(afterJoins(count)));
  expect(node.engine.queueSizes).toEqual(queueSizes);
});
