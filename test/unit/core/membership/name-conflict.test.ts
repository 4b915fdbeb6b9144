/** When a node calls a vote on its name, and how a member votes. */

import { expect, it } from 'vitest';
import { ipToBytes } from '../../../../src/model/addresses/address.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { addressOf, aliveWith, queryOf, tagsOf } from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

const rival = addressOf('r');

const votesOf = (harness: Harness) =>
  new Map(harness.sends('query').map((query) => [query.id, query]));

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
    const harness = Harness.withPeers(options).meet('b');
    harness.peers.host('a', mode, rival);
    harness.hear('w', aliveWith('a', { address: rival }));
    if (leaves) harness.command({ kind: 'leave' });
    harness.advance(1_000);
    expect(harness.notes('uses the name of this node')).toHaveLength(reports);
    expect(votesOf(harness).size).toBe(votes);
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
    const harness = Harness.withPeers();
    if (standing !== 'new') harness.hear('w', aliveWith('x', { role: 'web' }));
    if (standing === 'pruned') {
      harness.make('x', 'failed');
      harness.command({ kind: 'force-leave', name: 'x', prune: true });
    } else if (standing !== 'new' && standing !== 'own') harness.make('x', standing);
    const payload = codec.encodeText(standing === 'own' ? 'a' : 'x');
    harness.hear('w', queryOf({ name: '_serf_conflict', payload }));
    const votes = harness
      .sends('query-response', addressOf('w'))
      .map((response) => codec.decodeSerf(response.payload ?? new Uint8Array(0)));
    const { ip, port } = addressOf('x');
    const record = { name: 'x', address: ipToBytes(ip), port, tags: tagsOf('web'), status };
    const vote = { value: { member: status > 0 ? record : null } };
    expect(votes).toMatchObject(standing === 'own' ? [] : [vote]);
    expect(harness.outputsOf('query')).toEqual([]);
    expect(harness.notes('not answered')).toEqual([]);
  },
);
