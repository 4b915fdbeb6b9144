/** While a cluster creates a partition, a founder waits only for owners that may be creating it elsewhere. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { play } from '../../unit/registry/partitions/scene.ts';
import type { Step } from '../../unit/registry/partitions/scene.ts';

const names = ['a', 'b', 'c', 'd'];
const fates = fc.array(fc.constantFrom('stays', 'leaves', 'is lost', 'is lost'), {
  maxLength: names.length,
  size: 'max',
});
const ends = fc.constantFrom('return', 'takeover', 'give-up');

it('a first copy waits if half of its owners are lost, names them, and serves for good after any end of that', async () => {
  const property = fc.property(fates, fc.boolean(), ends, async (all, isCopied, end) => {
    const copies = all.length + 1;
    const having = (...some: string[]) => names.filter((_, at) => some.includes(all[at] ?? ''));
    const listed = (words: string, nodes: string[]) => nodes.map((one) => `${one} ${words}`).join();
    const [staying, lost] = [listed('wanted', having('stays')), having('is lost')];
    const steps: Step[] = [
      {
        copies,
        own: { stored: [] },
        see: listed('wanted', names.slice(0, all.length)),
        acquire: isCopied ? 'works' : 'fails',
        ms: 1_000,
      },
      {
        see: [
          listed('wanted', having('stays', 'is lost')),
          listed('draining wanted', having('leaves')),
        ].join(),
        ms: 100,
      },
      { see: staying, ms: 100 },
      { acquire: 'works', ms: 60_000 },
    ];
    const { server } = await play(steps);
    const mustWait = copies > 2 && lost.length >= copies / 2;
    expect(server.partitions.holds(0)).toBe(!mustWait);
    // The creation has ended, so new servers may join.
    expect(server.claim?.age).toBe('old');
    if (!mustWait) return;
    expect([...server.claim!.awaited.keys()]).toEqual(expect.arrayContaining(lost));

    const endings: Record<typeof end, Step> = {
      return: { see: listed('wanted', having('stays', 'is lost')) },
      takeover: { see: listed('held enough', ['w', 'x', 'y', 'z'].slice(0, all.length)) },
      'give-up': { act: ({ partitions }) => partitions.giveUp() },
    };
    const { outcome } = await play([...steps, { ...endings[end], ms: 20_000 }, { ms: 60_000 }]);
    expect(outcome).toBe('held (held):');
  });
  await fc.assert(property, { numRuns: cases(400) });
});
