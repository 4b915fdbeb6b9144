/**
 * The parallel jobs of the CI workflow together run all that `.ci/run` runs, also on the Node.js that is shipped. The
 * nightly workflow runs the stress scenarios that are left.
 */

import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';
import { parse } from 'yaml';

import { trackedFiles } from './tree.ts';

const root = new URL('../../../', import.meta.url);
// The scripts that run before `npm ci` have no types.
const { stages } = await import(new URL('scripts/test-stages.mjs', root).href);

const read = (path: string): string => readFileSync(new URL(path, root), 'utf8');
const { jobs } = parse(read('.github/workflows/ci.yml'));

it('the CI workflow runs on the version of Node.js that the Docker image uses', () => {
  const images = [...read('packaging/Dockerfile').matchAll(/^FROM (?:node:(\d+))?/gm)];
  expect(images).not.toEqual([]);
  for (const [, major] of images) expect(jobs.test.container.image).toMatch(`node:${major}-`);
});

it('the CI workflow has a job for the checks, and one for each stage of the tests', () => {
  expect(jobs.test.strategy.matrix.stage).toEqual(['checks', ...Object.keys(stages)]);
});

it('the nightly workflow runs each stage of the tests at its full size', () => {
  const run = read('.github/workflows/nightly.yml').match(/(?<=test:night -- --stage=)\w+/g);
  expect(run).toEqual(Object.keys(stages));
});

const files = trackedFiles();
const scenarios = files.flatMap(({ path }) => /^stress\/([\w-]+)\.\w+$/.exec(path)?.[1] ?? []);
const nightly = read('.github/workflows/nightly.yml').match(/(?<=run stress -- )[\w-]+/g) ?? [];

it('each stress scenario is run by the nightly workflow or by a test', () => {
  const tested = files
    .filter(({ path }) => path.endsWith('.test.ts'))
    .flatMap(({ text }) => text.match(/(?<=^import .*\/stress\/)[\w-]+(?=\.)/gm) ?? []);
  expect(new Set([...nightly, ...tested])).toEqual(new Set(scenarios));
});
