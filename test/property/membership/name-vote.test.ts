/** A node gives up its name only if another process answers to it, and most voters know that other address. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ipToBytes } from '../../../src/model/addresses/address.ts';
import type { Address } from '../../../src/model/addresses/address.ts';
import { ownVersions } from '../../../src/model/members/versions.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/runner/cases.ts';
import { addressOf, aliveWith, crowd } from '../../support/engine/messages.ts';
import { Harness } from '../../support/engine/harness.ts';

const [own, rival] = [addressOf('a'), addressOf('r')];

function voteFor({ ip, port }: Address, changes = {}): Uint8Array {
  const record = { name: 'a', address: ipToBytes(ip), port, tags: null, status: 1, ...ownVersions };
  return codec.encodeSerf({ kind: 'conflict-response', member: { ...record, ...changes } });
}

const ballots = {
  own: voteFor(own),
  rival: voteFor(rival),
  'other port': voteFor({ ...own, port: 1 }),
  'no address': voteFor(own, { address: null }),
  unknown: codec.encodeSerf({ kind: 'conflict-response', member: null }),
  'other message': codec.encodeSerf({ kind: 'key-request', key: null }),
  junk: Uint8Array.of(255),
};
const ballot = fc.oneof(
  fc.constant('own' as const),
  fc.constantFrom(...(Object.keys(ballots) as (keyof typeof ballots)[])),
);

const votesOf = (harness: Harness) =>
  new Map(harness.sends('query').map((query) => [query.id, query]));

it('if two processes use one name, a node keeps it only with a majority of the votes, or if nobody votes', async () => {
  const elections = fc.array(fc.array(ballot, { maxLength: 4 }), { minLength: 1, maxLength: 2 });
  const property = fc.property(elections, (scenario) => {
    const harness = Harness.withPeers().meet(...crowd(4));
    harness.peers.host('a', 'answers', rival);
    for (const votes of scenario) {
      harness.clear();
      // Copies of the claim arrive during the check and during the vote.
      for (const afterMs of [0, 100, 100]) {
        harness.hear('w', aliveWith('a', { address: rival }));
        harness.advance(afterMs);
      }
      expect(harness.dialled('ping', rival)).toHaveLength(1);
      const queries = [...votesOf(harness).values()];
      const question = { name: '_serf_conflict', payload: codec.encodeText('a'), flags: 0 };
      expect(queries).toMatchObject([question]);
      const { time = 0, id = 0 } = queries[0] ?? {};
      for (const [index, vote] of votes.entries()) {
        const [from, payload] = [`m${index + 1}`, ballots[vote]];
        harness.hear('w', { kind: 'query-response', time, id, from, flags: 0, payload });
      }
      harness.advance(5_000);
      const matching = votes.filter((vote) => vote === 'own').length;
      const stays = votes.length === 0 || 2 * matching > votes.length;
      const count = { matching, responses: votes.length };
      expect(harness.outputsOf('name-lost')).toMatchObject(stays ? [] : [count]);
      expect(harness.notes('name conflict settled')).toMatchObject([
        { level: stays ? 'info' : 'error', fields: { outcome: stays ? 'stay' : 'give up' } },
      ]);
      expect(harness.member('a')).toMatchObject({ ...own, status: 'alive' });
    }
  });
  await fc.assert(property, { numRuns: cases(1_000) });
});
