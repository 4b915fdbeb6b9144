/** The comparison with the releases tells regressions from chance. Here, the builds' figures are drawn numbers. */

import { describe, expect, it } from 'vitest';

import { Dice } from '../../support/runner/dice.ts';
import { describeRegression, regressions } from '../../comparison/compare.ts';
import type { Player } from '../../comparison/compare.ts';
import { plain, plainDeploy } from '../../comparison/harmed.ts';
import { measuresOf } from '../../comparison/measures.ts';
import type { Measure } from '../../comparison/measures.ts';
import type { Program } from '../../comparison/programs.ts';
import { trades } from '../../comparison/trades.ts';
import release from '../../last-release.json' with { type: 'json' };

type Draw = (dice: Dice) => number;
type Name = Measure['name'];

const [share, failed] = ['share of the busiest instance, %', 'failed calls, %'] as const;
const deploy: Program = { kind: 'deploy', seed: 1, deploy: plainDeploy };
const sometimes =
  (chance: number, value: number): Draw =>
  (dice) =>
    dice.next() < chance ? value : 0;

const playerOf = (name: Name, valueAt: (seed: number) => number): Player => ({
  version: release.version,
  play: async ({ seed }) => [{ name, value: valueAt(seed) }],
});

/** Compares 500 programs. Of those that are flagged, returns the share that fails, and the mean number of replays. */
async function judge(name: Name, earlier: Draw, later: Draw) {
  const dice = new Dice(1);
  let [flagged, replays, failures] = [0, 0, 0];
  const before = playerOf(name, () => earlier(dice));
  const after = playerOf(name, (seed) => {
    if (seed === plain.seed + 1) flagged += 1;
    if (seed !== plain.seed) replays += 1;
    return later(dice);
  });
  for (let count = 0; count < 500; count++)
    failures += (await regressions(plain, before, after)).length;
  return { failing: failures / flagged, replays: replays / flagged };
}

/** Compares one program, whose figure is 0 on the earlier build. Its own seed is 1. */
async function compare(name: Name, valueAt: (seed: number) => number) {
  let replays = -1;
  const before = playerOf(name, () => {
    replays += 1;
    return 0;
  });
  const found = await regressions(plain, before, playerOf(name, valueAt));
  return { means: found.map(({ value }) => value), replays };
}

describe('a flagged program', () => {
  it.each<[string, Name, Draw]>([
    ['is spread widely', share, (dice) => dice.between(30, 100)],
    ['has two far-apart values', failed, sometimes(0.5, 80)],
    ['has rare outliers', failed, sometimes(0.1, 100)],
    ['has no tolerance', 'lost events', sometimes(0.3, 1)],
  ])('passes on equal builds if its figure %s', async (_, name, draw) => {
    const { failing, replays } = await judge(name, draw, draw);
    expect(failing).toBe(0);
    expect(replays).toBeLessThan(21);
  });

  it.each<[Name, number, number]>([
    ['lost events', 1, 0],
    [failed, 6, 0],
    [failed, 20, 10],
  ])(
    'fails in nine cases of ten if half of the seeds raise "%s" by %d, beside noise of %d',
    async (name, rise, noise) => {
      const earlier: Draw = (dice) => dice.between(0, noise);
      const later: Draw = (dice) => earlier(dice) + sometimes(0.5, rise)(dice);
      expect((await judge(name, earlier, later)).failing).toBeGreaterThan(0.9);
    },
  );

  it.each([
    ['passes after 5 equal replays', { first: 4, others: 0, means: [], replays: 5 }],
    ['needs 20 replays after a large rise', { first: 100, others: 0, means: [], replays: 20 }],
    ['passes if the mean rises only a little', { first: 4, others: 1, means: [], replays: 60 }],
    ['fails if 20 replays are all worse', { first: 100, others: 4, means: [4], replays: 20 }],
  ])('%s', async (_, { first, others, ...result }) => {
    expect(await compare(failed, (seed) => (seed === 1 ? first : others))).toEqual(result);
  });

  it('fails if the first five replays happen to hide a large regression', async () => {
    const { means } = await compare(failed, (seed) => (seed === 1 || seed > 6 ? 40 : 0));
    expect(means).toEqual([30]);
  });

  it('fails if its figure is not a number', async () => {
    expect((await compare(failed, () => Number.NaN)).means).toEqual([Number.NaN]);
  });

  it.each([
    ['passes if a trade covers it', 1, []],
    ['fails if it is outside the trade', 0, ['copies moved']],
  ])('%s', async (_, failedReadsOfRelease, names) => {
    const playerWith = (failedReads: number, moved: number): Player => ({
      version: release.version,
      play: async () => [
        { name: 'failed reads', value: failedReads },
        { name: 'copies moved', value: moved },
      ],
    });
    const found = await regressions(deploy, playerWith(failedReadsOfRelease, 0), playerWith(0, 9));
    expect(found.map(({ name }) => name)).toEqual(names);
  });
});

describe('a figure that must be 0', () => {
  it('fails with one seed, although the release is worse', async () => {
    const [before, after] = [playerOf('failed reads', () => 9), playerOf('failed reads', () => 1)];
    expect((await regressions(deploy, before, after)).map(describeRegression)).toEqual([
      `failed reads: 1, but must be 0 (9 in ${release.version})`,
    ]);
  });

  it('passes if only the release breaks the promise', async () => {
    const [before, after] = [playerOf('failed reads', () => 9), playerOf('failed reads', () => 0)];
    expect(await regressions(deploy, before, after)).toEqual([]);
  });
});

it('each trade is one beside the last release', () => {
  expect(trades.filter(({ beside }) => beside !== release.version)).toEqual([]);
});

it('a caller without a right answer has finite figures, so that they have a mean', () => {
  const aliases = { missing: 0, offered: 0, flapping: 0 };
  const outcome = { calls: [[]], aliases, goneAfterMs: 0, emitted: [], events: [], bytes: 0 };
  expect(measuresOf(plain, outcome).filter(({ value }) => value !== 0)).toMatchObject([
    { name: share, value: 100 },
    { name: 'mean time to the first byte, ms', value: 60_000 },
  ]);
});
