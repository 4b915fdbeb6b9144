import { describe, expect, it } from 'vitest';
import { ipToBytes } from '../../../../src/model/addresses/address.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

const options = { pushPullIntervalMs: 30_000 };

function ping(node: Harness, sourceNode: string): void {
  const source = { sourceNode, sourceAddress: ipToBytes(addressOf('b').ip), sourcePort: 7946 };
  node.hear('b', { kind: 'ping', sequence: 1, node: 'a', ...source });
}

/** Pings the node every second. Returns the seconds at which it has sent its state. */
function pushPullsWhilePinged(node: Harness, sourceNode: string, seconds: number): number[] {
  const times = [];
  for (let second = 1; second <= seconds; second += 1) {
    node.clear();
    ping(node, sourceNode);
    node.advance(1_000);
    if (node.exchanges().some(({ request }) => request.kind === 'push-pull')) times.push(second);
  }
  return times;
}

describe('a node that is pinged while it knows no other member', () => {
  it('does not send its state to a sender without a name', () => {
    const node = new Harness(options);
    expect(pushPullsWhilePinged(node, '', 60)).toEqual([]);
    expect(node.sentOf('ack')).toHaveLength(1);
  });

  it('backs off to the push/pull interval while it cannot rejoin', () => {
    expect(pushPullsWhilePinged(new Harness(options), 'b', 100)).toEqual([1, 3, 7, 15, 31, 61, 91]);
  });

  it('ends the back-off once it has been in a cluster', () => {
    const node = new Harness({ ...options, tombstoneTimeoutMs: 1_000 });
    pushPullsWhilePinged(node, 'b', 31);
    node.hear('b', alive('b'));
    ping(node, 'b');
    node.hear('b', { kind: 'leave-intent', node: 'b', time: 5, prune: false });
    node.hear('b', { kind: 'dead', node: 'b', incarnation: 1, from: 'b' });
    node.advance(600_000);
    expect(pushPullsWhilePinged(node, 'c', 3)).toEqual([1, 3]);
  });
});
