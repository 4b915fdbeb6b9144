/** The limits on the queries that a node receives. */

import { expect, it } from 'vitest';
import { openQueriesMax } from '../../../../src/core/messaging/received-queries.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { queryOf } from '../../../support/engine/scene-messages.ts';
import { Scene, outcomeOf } from '../../../support/engine/scene.ts';

const answer = codec.encodeText('0.5');
const respond = (scene: Scene, query: number): string | undefined =>
  outcomeOf(scene.command({ kind: 'respond', query, payload: answer }));
const roleFilter = (expression: string): Uint8Array =>
  codec.encodeFilter({ kind: 'tag', tag: 'role', expression });

it.each([1, 3])(
  'if the queries that wait for an answer are %i too many, only the oldest are closed',
  (excess) => {
    const scene = new Scene();
    for (let time = 1; time <= openQueriesMax + excess; time += 1) scene.hear(queryOf({ time }));
    const outcomes = scene
      .outputs('query')
      .slice(0, excess + 1)
      .map(({ query }) => respond(scene, query.id));
    expect(outcomes).toEqual([...Array<string>(excess).fill('ERR_QUERY_CLOSED'), 'ok']);
  },
);

it.each([15, 20])(
  '%i costly filters exhaust the budget of their own packet, and of no later one',
  (count) => {
    const scene = new Scene();
    // Each filter selects every node, and costs about a tenth of the budget.
    const costly = (id: number) => queryOf({ id, filters: [roleFilter(`|a{980}${id}`)] });
    scene.hear(...Array.from({ length: count }, (_, id) => costly(id)));
    const delivered = scene.outputs('query').length;
    expect(delivered).toBeLessThan(count);
    expect(scene.drops).toEqual({ 'too-large': count - delivered });
    scene.advance(1);
    scene.hear(costly(count));
    expect(scene.outputs('query')).toHaveLength(delivered + 1);
  },
);
