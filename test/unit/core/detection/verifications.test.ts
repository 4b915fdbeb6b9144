import { describe, expect, it } from 'vitest';
import { verificationsMax } from '../../../../src/core/detection/verifications.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

const dead = (node: string, from = 'c') => ({ kind: 'dead', node, incarnation: 1, from }) as const;
const suspect = (from: string) => ({ kind: 'suspect', node: 'b', incarnation: 1, from }) as const;

/** When a confirmed suspicion ends in a cluster of five. */
const shortestMs = 4_000;

function knowing(names: readonly string[] = ['b', 'c', 'd', 'e']): Harness {
  const node = new Harness({ streamProbes: false });
  node.hear('c', ...names.map((name) => alive(name)));
  node.clear();
  return node;
}

/** Lets time pass, while the members in `names` answer every ping. */
function answering(node: Harness, names: readonly string[], ms: number): void {
  for (let passed = 0; passed < ms; passed += 100) {
    for (const { node: name, sequence } of node.sentOf('ping')) {
      if (names.includes(name)) node.hear(name, { kind: 'ack', sequence, payload: null });
    }
    node.clear();
    node.advance(100);
  }
}

describe('a dead message about another member', () => {
  it('is sent to that member with a ping, and is neither accepted nor gossiped meanwhile', () => {
    const node = knowing();
    node.hear('c', dead('b'), dead('b', 'd'));
    expect(node.sent).toMatchObject([
      { to: addressOf('b'), message: dead('b') },
      { to: addressOf('b'), message: { kind: 'ping', node: 'b' } },
    ]);
    expect(node.exchanges()).toHaveLength(1);
    expect(node.member('b')?.status).toBe('alive');
  });

  it('has no effect if the member answers by UDP', () => {
    const node = knowing();
    node.hear('c', dead('b'));
    answering(node, ['b', 'c', 'd', 'e'], 5_000);
    expect(node.member('b')?.status).toBe('alive');
  });

  it.each([
    { how: 'answers by TCP', answer: (node: Harness) => node.endStreamPing('ack') },
    { how: 'refutes it by gossip', answer: (node: Harness) => node.hear('d', alive('b', 2)) },
  ])('has no effect if the member $how', ({ answer }) => {
    const node = knowing();
    node.hear('c', dead('b'));
    answer(node);
    node.advance(2_000);
    expect(node.facts('node-failed')).toEqual([]);
  });

  it('takes effect as soon as the port refuses, with the original accuser and cause', () => {
    const node = knowing();
    node.hear('d', dead('b'));
    node.endStreamPing('refused');
    expect(node.facts('node-failed')).toMatchObject([
      { name: 'b', from: 'c', cause: { kind: 'gossip', via: '127.0.0.4:7946' } },
    ]);
    expect(node.sent).toContainEqual({ to: addressOf('c'), message: dead('b') });
  });

  it('takes effect after a probe interval of silence', () => {
    const node = knowing();
    node.hear('c', dead('b'));
    node.advance(999);
    expect(node.facts('node-failed')).toEqual([]);
    node.advance(1);
    expect(node.member('b')?.status).toBe('failed');
  });

  it('takes effect at once if the member has ignored the pings during its suspicion', () => {
    const node = knowing();
    node.hear('c', suspect('c'));
    answering(node, ['c', 'd', 'e'], 3_000);
    node.hear('c', dead('b'));
    expect(node.member('b')?.status).toBe('failed');
  });

  it('takes effect at once if the member has sent it itself, to leave', () => {
    const node = knowing();
    node.hear('b', dead('b', 'b'));
    expect(node.member('b')?.nodeState).toBe('left');
  });

  it('waits for its turn while too many verifications run', () => {
    const names = Array.from({ length: verificationsMax + 6 }, (_, index) => `m${index}`);
    const node = knowing(names);
    node.hear('c', ...names.map((name) => dead(name)));
    expect(node.exchanges()).toHaveLength(verificationsMax);
    node.advance(1_000);
    expect(node.facts('node-failed')).toHaveLength(verificationsMax);
    node.advance(1_000);
    expect(node.facts('node-failed')).toHaveLength(names.length);
  });
});

describe('a confirmed suspicion', () => {
  function confirmed(): Harness {
    const node = knowing();
    node.hear('c', suspect('c'), suspect('d'), suspect('e'));
    return node;
  }

  it('of a silent member ends no later than without a verification', () => {
    const node = confirmed();
    answering(node, ['c', 'd', 'e'], shortestMs);
    expect(node.member('b')?.status).toBe('failed');
  });

  it('of a member that answers pings lasts until the member falls silent', () => {
    const node = confirmed();
    answering(node, ['b', 'c', 'd', 'e'], 3 * shortestMs);
    expect(node.member('b')?.status).toBe('suspect');
    answering(node, ['c', 'd', 'e'], shortestMs + 1_000);
    expect(node.member('b')?.status).toBe('failed');
  });
});

it('a member that was silent early in an unconfirmed suspicion does not fail if it answers at the end', () => {
  const node = knowing();
  node.hear('c', suspect('c'));
  answering(node, ['c', 'd', 'e'], shortestMs);
  answering(node, ['b', 'c', 'd', 'e'], 7 * shortestMs);
  expect(node.member('b')?.status).toBe('suspect');
});

it('a node sends its refutation to the sender of the accusation before anything else', () => {
  const node = knowing();
  node.hear('e', { ...suspect('c'), node: 'a' });
  expect(node.sent[0]).toEqual({ to: addressOf('e'), message: alive('a', 2) });
});
