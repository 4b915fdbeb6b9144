/** When a node calls a vote on its name, and how a member votes. */

import { expect, it } from 'vitest';
import { ipToBytes } from '../../../../src/model/addresses/address.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { addressOf, alive, queryOf, tagsOf } from '../../../support/engine/scene-messages.ts';
import { Scene } from '../../../support/engine/scene.ts';

const rival = addressOf('r');

const votesOf = (scene: Scene) => new Map(scene.sent('query').map((query) => [query.id, query]));

it.each([
  { mode: 'answers', leaves: false, options: {}, reports: 1, votes: 1 },
  {
    mode: 'answers',
    leaves: false,
    options: { nameConflictResolution: false },
    reports: 1,
    votes: 0,
  },
  { mode: 'answers', leaves: true, options: {}, reports: 0, votes: 0 },
  { mode: 'silent', leaves: false, options: {}, reports: 0, votes: 0 },
  { mode: 'refuses', leaves: false, options: {}, reports: 0, votes: 0 },
] as const)(
  'a running node reports a rival that answers, and calls a vote only if votes are on: %j',
  ({ mode, leaves, options, reports, votes }) => {
    const scene = new Scene(options).meet('b');
    scene.host('a', mode, rival);
    scene.hear(alive('a', { address: rival }));
    if (leaves) scene.command({ kind: 'leave' });
    scene.advance(1_000);
    expect(scene.notes('uses the name of this node')).toHaveLength(reports);
    expect(votesOf(scene).size).toBe(votes);
  },
);

it.each([
  { standing: 'alive', status: 1 },
  { standing: 'leaving', status: 2 },
  { standing: 'left', status: 3 },
  { standing: 'failed', status: 4 },
  { standing: 'pruned', status: 0 },
  { standing: 'new', status: 0 },
  { standing: 'own', status: 0 },
] as const)(
  'a member votes for the address that it lists, and not on its own name: %j',
  ({ standing, status }) => {
    const scene = new Scene();
    if (standing !== 'new') scene.hear(alive('x', { role: 'web' }));
    if (standing === 'pruned') {
      scene.make('x', 'failed');
      scene.command({ kind: 'force-leave', name: 'x', prune: true });
    } else if (standing !== 'new' && standing !== 'own') scene.make('x', standing);
    const payload = codec.encodeText(standing === 'own' ? 'a' : 'x');
    scene.hear(queryOf({ name: '_serf_conflict', payload }));
    const votes = scene
      .sent('query-response', addressOf('w'))
      .map((response) => codec.decodeSerf(response.payload ?? new Uint8Array(0)));
    const { ip, port } = addressOf('x');
    const record = { name: 'x', address: ipToBytes(ip), port, tags: tagsOf('web'), status };
    const vote = { value: { member: status > 0 ? record : null } };
    expect(votes).toMatchObject(standing === 'own' ? [] : [vote]);
    expect(scene.outputs('query')).toEqual([]);
    expect(scene.notes('not answered')).toEqual([]);
  },
);
