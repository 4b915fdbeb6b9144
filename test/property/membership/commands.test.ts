/** A node announces its new tags, or refuses them whole. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { metaBytesMax } from '../../../src/model/messages/message-bounds.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/runner/cases.ts';
import { tagsOf } from '../../support/engine/messages.ts';
import { Harness, outcomeOf } from '../../support/engine/harness.ts';

it('a node takes and announces new tags if they fit, and otherwise keeps the old ones', async () => {
  const longest = metaBytesMax - (codec.encodeTags(tagsOf('x'.repeat(300))).length - 300);
  const lengths = fc.array(fc.constantFrom(1, 2, longest, longest + 1), { minLength: 1 });
  const property = fc.property(lengths, (scenario) => {
    const harness = Harness.withPeers().meet('b');
    let tags = tagsOf(undefined);
    for (const length of scenario) {
      harness.advance(2_000);
      harness.clear();
      const [previousTags, wanted] = [tags, tagsOf('x'.repeat(length))];
      const call = harness.command({ kind: 'set-tags', tags: wanted });
      harness.advance(2_000);
      const fits = length <= longest;
      if (fits) tags = wanted;
      expect(outcomeOf(call)).toBe(fits ? 'ok' : 'ERR_TAGS_SIZE');
      expect(harness.member('a')?.tags).toEqual(tags);
      expect(harness.facts('member-updated')).toMatchObject(fits ? [{ previousTags }] : []);
      expect(harness.sends('alive')[0]?.meta).toEqual(fits ? codec.encodeTags(tags) : undefined);
    }
  });
  await fc.assert(property, { numRuns: cases(200) });
});
