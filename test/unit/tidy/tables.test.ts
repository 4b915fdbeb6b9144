/** The generated tables of the manual and the API reference are up to date. */

import { expect, it } from 'vitest';
import { apiPages } from '../../../scripts/api/api-pages.ts';
import { namesIn, pagesWithTables, staleApiPages } from '../../../scripts/tables/pages.ts';
import { tables } from '../../../scripts/tables/tables.ts';

const pages = pagesWithTables();

it.each(pages)('$path has the tables that `npm run docs` writes', ({ text, current }) => {
  expect(text, 'A table is not up to date: run `npm run docs`, and commit the page.').toBe(current);
});

it('the API reference has the pages that `npm run docs` writes', () => {
  const stale = staleApiPages().map(({ path }) => path);
  expect(stale, 'Run `npm run docs`, and commit docs/api.').toEqual([]);
});

it('the API reference hides internal members, and spells out the values of each union', () => {
  const lines = [...apiPages().values()].flatMap((page) => page.split('\n'));
  expect(lines.filter((line) => /@internal|\(typeof \w+\)\[number\]/.test(line))).toEqual([]);
});

it('each table appears on a page', () => {
  expect(pages.flatMap(({ text }) => namesIn(text)).sort()).toEqual(Object.keys(tables).sort());
});
