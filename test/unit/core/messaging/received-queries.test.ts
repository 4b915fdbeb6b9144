/** The limits on the queries that a node receives. */

import { expect, it } from 'vitest';
import { openQueriesMax } from '../../../../src/core/messaging/received-queries.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { queryOf } from '../../../support/engine/messages.ts';
import { Harness, outcomeOf } from '../../../support/engine/harness.ts';

const answer = codec.encodeText('0.5');
const respond = (harness: Harness, query: number): string | undefined =>
  outcomeOf(harness.command({ kind: 'respond', query, payload: answer }));
const roleFilter = (expression: string): Uint8Array =>
  codec.encodeFilter({ kind: 'tag', tag: 'role', expression });

it.each([1, 3])(
  'if the queries that wait for an answer are %i too many, only the oldest are closed',
  (excess) => {
    const harness = Harness.withPeers();
    for (let time = 1; time <= openQueriesMax + excess; time += 1)
      harness.hear('w', queryOf({ time }));
    const outcomes = harness
      .outputsOf('query')
      .slice(0, excess + 1)
      .map(({ query }) => respond(harness, query.id));
    expect(outcomes).toEqual([...Array<string>(excess).fill('ERR_QUERY_CLOSED'), 'ok']);
  },
);

it.each([15, 20])(
  '%i costly filters exhaust the budget of their own packet, and of no later one',
  (count) => {
    const harness = Harness.withPeers();
    // Each filter selects every node, and costs about a tenth of the budget.
    const costly = (id: number) => queryOf({ id, filters: [roleFilter(`|a{980}${id}`)] });
    harness.hear('w', ...Array.from({ length: count }, (_, id) => costly(id)));
    const delivered = harness.outputsOf('query').length;
    expect(delivered).toBeLessThan(count);
    expect(harness.drops).toEqual({ 'too-large': count - delivered });
    harness.advance(1);
    harness.hear('w', costly(count));
    expect(harness.outputsOf('query')).toHaveLength(delivered + 1);
  },
);
