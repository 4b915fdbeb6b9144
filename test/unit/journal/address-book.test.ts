/** An explanation names the node that had the sender's address at the time of the message. */

import { expect, it } from 'vitest';

import type { Cause, Fact } from '../../../src/model/members/fact.ts';
import { arrival, claim, fact } from '../../support/engine/facts.ts';
import { reasons, texts } from './reasons.ts';

const address = { ip: '10.0.0.2', port: 7946 };
const joins = (name: string, at: number): Fact =>
  fact({ kind: 'node-joined', name, at, ...claim(1), address });
const leaves = (name: string, at: number): Fact =>
  fact({ kind: 'node-left', name, at, incarnation: 1 });

function sender(before: readonly Fact[], cause: Cause, after: readonly Fact[] = []): unknown {
  const joined = arrival('web', 100_000).map((one) => ({ ...one, cause }));
  const [text = ''] = texts(reasons([...before, ...joined, ...after]));
  return /(?:from|with) (?<name>\w+) \(/.exec(text)?.groups?.['name'];
}

const gossip: Cause = { kind: 'gossip', via: '10.0.0.2:7946' };
const stream: Cause = { kind: 'push-pull', via: '10.0.0.2:50000' };

it.each([gossip, stream])(
  'the address book names no member that had left, for a $kind message',
  (cause) => {
    const past = [joins('old', 1), leaves('old', 2)];
    expect(sender(past, cause)).toBeUndefined();
    expect(sender([...past, joins('new', 3)], cause)).toBe('new');
    // The news of the sender itself can come a moment after its message.
    expect(sender(past, cause, [joins('new', 100_001)])).toBe('new');
  },
);

it.each([gossip, stream])(
  'the address book names no later owner of the address, for a $kind message',
  (cause) => {
    const later = [leaves('old', 200_000), joins('new', 300_000)];
    expect(sender([joins('old', 1)], cause, later)).toBe('old');
    expect(sender([], cause, later)).toBeUndefined();
  },
);

it('the address book does not take gossip from another port for that of the only member on the machine', () => {
  expect(sender([joins('old', 1)], { kind: 'gossip', via: '10.0.0.2:7947' })).toBeUndefined();
});
