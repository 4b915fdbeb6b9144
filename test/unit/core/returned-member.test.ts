import { describe, expect, it } from 'vitest';

import { nodeStateNumbers } from '../../../src/model/member.ts';
import { Harness, alive } from './harness.ts';

describe('a push/pull that lists a member as left', () => {
  it.each([
    { about: 'its old address, just after its return', port: 7946, afterMs: 0, state: 'alive' },
    { about: 'its new address', port: 8000, afterMs: 0, state: 'left' },
    { about: 'another address, long after its return', port: 7946, afterMs: 2_001, state: 'left' },
  ])('at $about: the node is $state', ({ port, afterMs, state }) => {
    const node = new Harness({ probeIntervalMs: 1_000_000 });
    node.hear('b', alive('b'), alive('c', 4));
    node.hear('c', { kind: 'dead', node: 'c', incarnation: 4, from: 'c' });
    node.hear('c', alive('c', 1, { port: 8000 }));
    node.advance(afterMs);
    const { address, meta, versions } = alive('c');
    const entry = { name: 'c', address, port, meta, versions, incarnation: 4 };
    const nodes = [{ ...entry, state: nodeStateNumbers.left }];
    node.pushPullReply({ kind: 'push-pull', join: false, nodes, userState: new Uint8Array() });
    expect(node.member('c')).toMatchObject({ nodeState: state, port: 8000 });
  });
});
