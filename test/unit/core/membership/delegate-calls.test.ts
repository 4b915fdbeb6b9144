/** When the engine asks the user's delegates, and how long it waits for them. */

import { expect, it } from 'vitest';
import {
  delegateCallBytesMax,
  delegateCallsMax,
} from '../../../../src/core/membership/delegate-calls.ts';
import {
  addressOf,
  alive,
  aliveWith,
  crowd,
  entryOf,
  stateOf,
} from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

const timeoutMs = 300;

function harnessWith(delegate: 'alive' | 'merge', acceptOnTimeout: boolean): Harness {
  const asks = { alive: delegate === 'alive', merge: delegate === 'merge' };
  return Harness.withPeers({ consults: { ...asks, timeoutMs, acceptOnTimeout } });
}

function decide(harness: Harness, consult: number, accept: boolean): void {
  const verdict = accept ? { accept } : { accept, reason: 'not wanted' };
  harness.input({ kind: 'verdict', consult, verdict });
}

const usual = addressOf('x');

it.each([
  { standing: 'alive', said: {}, isOwn: false, isAsked: false },
  { standing: 'suspect', said: {}, isOwn: false, isAsked: false },
  { standing: 'left', said: {}, isOwn: false, isAsked: true },
  { standing: 'alive', said: { role: 'db' }, isOwn: false, isAsked: true },
  { standing: 'suspect', said: { role: 'db' }, isOwn: false, isAsked: true },
  { standing: 'alive', said: { address: { ...usual, port: 1 } }, isOwn: false, isAsked: true },
  { standing: 'alive', said: { address: addressOf('y') }, isOwn: false, isAsked: true },
  { standing: 'alive', said: { role: 'db' }, isOwn: true, isAsked: false },
] as const)(
  'the delegate is asked about a known member only if it returns, moves or has other tags: %j',
  ({ standing, said, isOwn, isAsked }) => {
    const harness = harnessWith('alive', false);
    harness.hear('w', aliveWith('x', { role: 'web' }));
    decide(harness, harness.outputsOf('consult')[0]?.id ?? 0, true);
    harness.make('x', standing);
    harness.clear();
    harness.hear(
      'w',
      aliveWith(isOwn ? 'a' : 'x', { role: 'web', address: usual, ...said, incarnation: 2 }),
    );
    expect(harness.outputsOf('consult')).toHaveLength(Number(isAsked));
    expect(harness.member('x')?.incarnation).toBe(isAsked || isOwn ? 1 : 2);
  },
);

it.each([
  { accept: true, byDefault: false, afterMs: 0, isMerged: true },
  { accept: false, byDefault: true, afterMs: 0, isMerged: false },
  { accept: true, byDefault: false, afterMs: timeoutMs - 1, isMerged: true },
  { accept: false, byDefault: true, afterMs: timeoutMs - 1, isMerged: false },
  { accept: true, byDefault: false, afterMs: timeoutMs, isLate: true, isMerged: false },
  { accept: false, byDefault: true, afterMs: timeoutMs, isLate: true, isMerged: true },
  { join: false, accept: false, byDefault: false, afterMs: timeoutMs, isMerged: true },
])(
  'a join waits for the verdict of the delegate, and the default applies after the timeout: %j',
  ({ join = true, accept, byDefault, afterMs, isLate = false, isMerged }) => {
    const harness = harnessWith('merge', byDefault);
    const broken = { ...entryOf(alive('z')), address: new Uint8Array(3) };
    harness.merge(stateOf([entryOf(alive('x')), entryOf(alive('y'), 'left'), broken], { join }));
    const consultation = { kind: 'merge', candidates: [{ name: 'x', ...usual }] };
    const calls = harness.outputsOf('consult');
    expect(calls).toMatchObject(
      join ? [{ consultation, deadlineAt: harness.now + timeoutMs }] : [],
    );
    expect(harness.status('x')).toBe(join ? undefined : 'alive');
    harness.advance(afterMs);
    for (const { id } of calls) {
      decide(harness, id, accept);
      decide(harness, id, !accept);
    }
    harness.advance(timeoutMs);
    expect(harness.member('x') !== undefined).toBe(isMerged);
    expect(harness.notes('no verdict in time')).toHaveLength(Number(isLate));
  },
);

it.each([
  { isBySize: true, byDefault: true },
  { isBySize: true, byDefault: false },
  { isBySize: false, byDefault: true },
  { isBySize: false, byDefault: false },
])(
  'the default decides while too many calls, or too many bytes, wait for the delegate: %j',
  ({ isBySize, byDefault }) => {
    const harness = harnessWith('merge', byDefault);
    const room = isBySize ? 4 : delegateCallsMax;
    // A member counts as 1 KiB. The members are gone, so that a merge has no work.
    const gone = entryOf(alive('y'), 'left');
    const nodes = Array.from(
      { length: isBySize ? delegateCallBytesMax / 1024 / room : 2 },
      () => gone,
    );
    const state = { ...stateOf(nodes, { join: true }), userState: new Uint8Array(0) };
    for (const name of crowd(2)) {
      harness.clear();
      for (let call = 0; call < room; call += 1) harness.merge(state);
      expect(harness.notes('too many calls')).toEqual([]);
      harness.merge(stateOf([entryOf(alive(name)), gone], { join: true }));
      expect(harness.outputsOf('consult')).toHaveLength(room);
      expect(harness.notes('too many calls')).toHaveLength(name === 'm1' ? 1 : 0);
      expect(harness.status(name)).toBe(byDefault ? 'alive' : undefined);
      for (const { id } of harness.outputsOf('consult')) decide(harness, id, false);
    }
  },
);
