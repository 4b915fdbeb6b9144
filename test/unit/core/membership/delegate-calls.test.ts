/** When the engine asks the user's delegates, and how long it waits for them. */

import { expect, it } from 'vitest';
import {
  delegateCallBytesMax,
  delegateCallsMax,
} from '../../../../src/core/membership/delegate-calls.ts';
import {
  addressOf,
  alive,
  crowd,
  entryOf,
  stateOf,
} from '../../../support/engine/scene-messages.ts';
import { Scene } from '../../../support/engine/scene.ts';

const timeoutMs = 300;

function sceneWith(delegate: 'alive' | 'merge', acceptOnTimeout: boolean): Scene {
  const asks = { alive: delegate === 'alive', merge: delegate === 'merge' };
  return new Scene({ consults: { ...asks, timeoutMs, acceptOnTimeout } });
}

function decide(scene: Scene, consult: number, accept: boolean): void {
  const verdict = accept ? { accept } : { accept, reason: 'not wanted' };
  scene.input({ kind: 'verdict', consult, verdict });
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
    const scene = sceneWith('alive', false);
    scene.hear(alive('x', { role: 'web' }));
    decide(scene, scene.outputs('consult')[0]?.id ?? 0, true);
    scene.make('x', standing);
    scene.clear();
    scene.hear(alive(isOwn ? 'a' : 'x', { role: 'web', address: usual, ...said, incarnation: 2 }));
    expect(scene.outputs('consult')).toHaveLength(Number(isAsked));
    expect(scene.member('x')?.incarnation).toBe(isAsked || isOwn ? 1 : 2);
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
    const scene = sceneWith('merge', byDefault);
    const broken = { ...entryOf(alive('z')), address: new Uint8Array(3) };
    scene.merge(stateOf([entryOf(alive('x')), entryOf(alive('y'), 'left'), broken], { join }));
    const consultation = { kind: 'merge', candidates: [{ name: 'x', ...usual }] };
    const calls = scene.outputs('consult');
    expect(calls).toMatchObject(join ? [{ consultation, deadlineAt: scene.now + timeoutMs }] : []);
    expect(scene.status('x')).toBe(join ? undefined : 'alive');
    scene.advance(afterMs);
    for (const { id } of calls) {
      decide(scene, id, accept);
      decide(scene, id, !accept);
    }
    scene.advance(timeoutMs);
    expect(scene.member('x') !== undefined).toBe(isMerged);
    expect(scene.notes('no verdict in time')).toHaveLength(Number(isLate));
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
    const scene = sceneWith('merge', byDefault);
    const room = isBySize ? 4 : delegateCallsMax;
    // A member counts as 1 KiB. The members are gone, so that a merge has no work.
    const gone = entryOf(alive('y'), 'left');
    const nodes = Array.from(
      { length: isBySize ? delegateCallBytesMax / 1024 / room : 2 },
      () => gone,
    );
    const state = { ...stateOf(nodes, { join: true }), userState: new Uint8Array(0) };
    for (const name of crowd(2)) {
      scene.clear();
      for (let call = 0; call < room; call += 1) scene.merge(state);
      expect(scene.notes('too many calls')).toEqual([]);
      scene.merge(stateOf([entryOf(alive(name)), gone], { join: true }));
      expect(scene.outputs('consult')).toHaveLength(room);
      expect(scene.notes('too many calls')).toHaveLength(name === 'm1' ? 1 : 0);
      expect(scene.status(name)).toBe(byDefault ? 'alive' : undefined);
      for (const { id } of scene.outputs('consult')) decide(scene, id, false);
    }
  },
);
