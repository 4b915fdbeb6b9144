/** Whatever the other servers publish, a copy forgets only disks whose writes others have, and keeps no needless one. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { nodeOfMember } from '../../../src/registry/partitions/peers.ts';
import { cases } from '../../support/runner/cases.ts';
import { play } from '../../unit/registry/partitions/scene.ts';

const states = {
  sound: ['held'],
  unsure: ['held suspect'],
  critical: ['held critical'],
  unsynced: ['held unsynced'],
  stopping: ['held draining'],
  left: ['draining stored'],
  handedOver: ['stored weightless'],
  withCopy: [
    'stored wanted',
    'stored unsynced',
    'draining stored wanted',
    'draining stored unsynced',
    'restarting stored',
  ],
  empty: ['wanted'],
  away: [''],
} as const;
type Kind = keyof typeof states;

const isHeir = (kind: Kind): boolean => kind === 'sound' || kind === 'unsynced';

const names = ['a', 'b', 'c', 'd', 'e'];
const other = fc
  .constantFrom<Kind>('sound', 'sound', ...(Object.keys(states) as Kind[]))
  .chain((kind) => fc.constantFrom<string>(...states[kind]).map((words) => ({ kind, words })));

it('a copy forgets a disk only if that has left, has handed over, is empty or is replaced', async () => {
  const others = fc.array(other, { minLength: names.length, maxLength: names.length });
  const property = fc.property(others, fc.boolean(), async (all, isStopping) => {
    let note = '';
    const own = { stored: [], saveNote: (text: string) => (note = text) };
    const see = all.flatMap(({ words }, at) => (words ? `${names[at]} ${words}` : [])).join(', ');
    const self = { mode: isStopping ? 'draining' : 'serving' } as const;
    const { server } = await play([
      { copies: 4, own, see: 'a held, b held, c held' },
      { see: names.map((name) => `${name} held surplus`).join(', ') },
      { see, self, ms: 500 },
    ]);
    const group = parseNote('note', note).groups.get(0)?.map(nodeOfMember) ?? [];
    const count = (...kinds: Kind[]) => all.filter(({ kind }) => kinds.includes(kind)).length;
    const hasHeir = !isStopping || count('sound', 'unsynced') > 0;
    const left = hasHeir ? count('left') : 0;
    const isSynced = count('unsynced') === 0;
    const copies = 1 + count('sound', 'unsynced', 'stopping', 'critical') + left;
    // A copy that has handed over remembers only its heirs.
    const hasHandedOver = isStopping && hasHeir && server.partitions.stateOf(0) === 'dormant';
    const mayGo = (kind: Kind): boolean =>
      (hasHandedOver && !isHeir(kind)) ||
      (copies >= 4 && (isSynced || left > 0)) ||
      (kind === 'left' && hasHeir) ||
      (kind === 'handedOver' && copies >= 4) ||
      (kind === 'empty' && isSynced);
    const kinds = (isKept: boolean) =>
      all.filter((_, at) => group.includes(names[at]!) === isKept).map(({ kind }) => kind);
    expect(kinds(false).filter((kind) => !mayGo(kind))).toEqual([]);
    expect(hasHandedOver ? kinds(true).filter((kind) => !isHeir(kind)) : []).toEqual([]);
    // A critical holder gets no `sync`.
    const critical = kinds(true).filter((kind) => kind === 'critical');
    expect(critical.length > group.length / 2 ? kinds(false) : []).toEqual([]);
    // One former holder may stay to break a tie, and more to deny the critical ones a majority.
    const mayAdapt = isSynced && server.partitions.holds(0);
    // One that has handed over has nothing to send, so it goes even while the holders sync.
    const isReplaced = copies >= 4 && server.partitions.holds(0);
    const needless = kinds(true).filter(
      (kind) => (kind === 'empty' && mayAdapt) || (kind === 'handedOver' && isReplaced),
    );
    const keepsCriticalAtHalf = critical.length === group.length / 2;
    expect(keepsCriticalAtHalf ? 0 : needless.length).toBeLessThanOrEqual(group.length % 2);
  });
  const corner: Kind[] = ['sound', 'sound', 'unsynced', 'handedOver', 'handedOver'];
  const whileSyncing = corner.map((kind) => ({ kind, words: states[kind][0] }));
  await fc.assert(property, { numRuns: 1 + cases(1_000), examples: [[whileSyncing, false]] });
});
