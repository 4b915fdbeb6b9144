/** A node announces its new tags, or refuses them whole. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { metaBytesMax } from '../../../src/model/messages/message-bounds.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/runner/cases.ts';
import { tagsOf } from '../../support/engine/scene-messages.ts';
import { Scene, outcomeOf } from '../../support/engine/scene.ts';

it('a node takes and announces new tags if they fit, and otherwise keeps the old ones', async () => {
  const longest = metaBytesMax - (codec.encodeTags(tagsOf('x'.repeat(300))).length - 300);
  const lengths = fc.array(fc.constantFrom(1, 2, longest, longest + 1), { minLength: 1 });
  const property = fc.property(lengths, (story) => {
    const scene = new Scene().meet('b');
    let tags = tagsOf(undefined);
    for (const length of story) {
      scene.advance(2_000);
      scene.clear();
      const [previousTags, wanted] = [tags, tagsOf('x'.repeat(length))];
      const call = scene.command({ kind: 'set-tags', tags: wanted });
      scene.advance(2_000);
      const fits = length <= longest;
      if (fits) tags = wanted;
      expect(outcomeOf(call)).toBe(fits ? 'ok' : 'ERR_TAGS_SIZE');
      expect(scene.member('a')?.tags).toEqual(tags);
      expect(scene.facts('member-updated')).toMatchObject(fits ? [{ previousTags }] : []);
      expect(scene.sent('alive')[0]?.meta).toEqual(fits ? codec.encodeTags(tags) : undefined);
    }
  });
  await fc.assert(property, { numRuns: cases(200) });
});
