/** Rows that do not fit into one claim take turns. */

import { expect, it } from 'vitest';

import { encodePage } from '../../../../../src/registry/partitions/claims/row-codec.ts';
import type {
  Page,
  PublishedRow,
} from '../../../../../src/registry/partitions/claims/row-codec.ts';
import { RowPages } from '../../../../../src/registry/partitions/agreement/row-pages.ts';
import { Time } from '../../../../support/partitions/partitions-fixture.ts';

const bytesMax = 1_200;

function rowOf(seed: number): PublishedRow {
  const group = [1, 7, 13].map((step) => `disk${(seed * step) % 90}@node${step}`);
  return { era: 0, epoch: seed, group, missed: [], copy: 'whole', asks: true };
}

function turnsOf(rows: ReadonlyMap<number, PublishedRow>) {
  const [time, shown] = [new Time(), [] as Page[]];
  const show = (): void => {
    const page = pages.pageOf(() => rows, bytesMax);
    if (page !== shown.at(-1)) shown.push(page);
  };
  const pages = new RowPages(time, show);
  show();
  return { time, shown, show };
}

const partitionsIn = (pages: readonly Page[]) => new Set(pages.flat().flatMap(([, all]) => all));

it.each([1, 7, 400])(
  '%i different rows of 4,096 partitions are all shown, in pages that fit',
  async (kinds) => {
    const rows = Array.from({ length: kinds }, (_, at) => rowOf(at));
    const { time, shown } = turnsOf(
      new Map(Array.from({ length: 4_096 }, (_, at) => [at, rows[at % kinds]!])),
    );
    await time.run(10_000);
    expect(partitionsIn(shown).size).toBe(4_096);
    expect(Math.max(...shown.map((page) => encodePage(page).length))).toBeLessThanOrEqual(bytesMax);
  },
);

it('rows that fit stay as they are', async () => {
  const { time, shown } = turnsOf(new Map([[0, rowOf(0)]]));
  await time.run(60_000);
  expect([shown.length, time.timerCount]).toEqual([1, 0]);
});

it('turns without news slow down, and news is shown at once', async () => {
  const rows = new Map(Array.from({ length: 100 }, (_, at) => [at, rowOf(at)]));
  const { time, shown, show } = turnsOf(rows);
  await time.run(600_000);
  shown.length = 0;
  await time.run(60_000);
  expect(shown).toHaveLength(2);
  rows.set(99, rowOf(100));
  show();
  expect(shown.at(-1)).toContainEqual([rows.get(99), [99]]);
});
