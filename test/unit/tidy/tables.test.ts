/** The generated tables of the manual and the API reference are up to date. */

import { expect, it } from 'vitest';
import { apiPages } from '../../../scripts/api/api-pages.ts';
import { Declarations } from '../../../scripts/api/declarations.ts';
import { readSubpaths } from '../../../scripts/api/subpaths.ts';
import { namesIn, pagesWithTables, staleApiPages } from '../../../scripts/tables/pages.ts';
import { tables } from '../../../scripts/tables/tables.ts';

const pages = pagesWithTables();
const reference = apiPages();
const subpaths = readSubpaths(new Declarations());

const apiPage = (file: string): string => reference.get(`docs/api/${file}`) ?? '';
const entriesOf = (text: string): readonly string[] => text.match(/(?<=^### \w+ `)[^`]+/gm) ?? [];

it.each(pages)('$path has the tables that `npm run docs` writes', ({ text, current }) => {
  expect(text, 'A table is not up to date: run `npm run docs`, and commit the page.').toBe(current);
});

it('the API reference has the pages that `npm run docs` writes', () => {
  const stale = staleApiPages().map(({ path }) => path);
  expect(stale, 'Run `npm run docs`, and commit docs/api.').toEqual([]);
});

it('the API reference hides internal members, and spells out the values of each union', () => {
  const lines = [...reference.values()].flatMap((page) => page.split('\n'));
  expect(lines.filter((line) => /@internal|\(typeof \w+\)\[number\]/.test(line))).toEqual([]);
});

it('an API page begins with a few names, explains each, and prints their entries first', () => {
  for (const { file, mainNames } of subpaths) {
    const page = apiPage(file);
    const rows = [...page.matchAll(/^\| \[`(\w+)`\]\((.*?)#.*?\) \| (.*) \|$/gm)];
    const explained = rows.filter((row) => /^\S.*\.$/.test(row[3] ?? ''));
    expect(explained.map((row) => row[1])).toEqual(mainNames);
    expect(mainNames.length, file).toBeLessThan(8);
    const printedHere = rows.filter((row) => row[2] === '').map((row) => row[1]);
    expect(entriesOf(page).slice(0, printedHere.length)).toEqual(printedHere);
  }
});

it('an API page links to each export of its path, and prints no entry twice', () => {
  for (const { file, exports } of subpaths) {
    const page = apiPage(file);
    const lists = page.replaceAll(/^See also .*/gm, '');
    expect([...exports.keys()].filter((name) => !lists.includes(`[\`${name}\`](`))).toEqual([]);
    const headings = page.match(/^### .*/gm) ?? [];
    expect(headings).toEqual([...new Set(headings)]);
  }
});

it('the API page of the simulator ends with the types of the protocol', () => {
  const last = apiPage('testing.md').split('\n## ').at(-1) ?? '';
  expect(last).toMatch(/^Types of the protocol/);
  expect(entriesOf(last)).toEqual(expect.arrayContaining(['Ack', 'EngineStats', 'PushPull']));
  expect(entriesOf(last)).not.toContain('CrashOptions');
});

it('each table appears on a page', () => {
  expect(pages.flatMap(({ text }) => namesIn(text)).sort()).toEqual(Object.keys(tables).sort());
});
