/**
 * Puts tables into the Markdown pages, between a marker that names the table and one that ends it:
 * `<!-- npm run docs: config-keys -->` and `<!-- end -->`. Also writes the pages of the API reference.
 */

import { existsSync, globSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { apiPages } from '../api/api-pages.ts';
import { root } from './root.ts';
import { tables } from './tables.ts';

export interface Page {
  /** From the root of the repository. */
  readonly path: string;
  readonly text: string;
  /** The text with the tables that the code makes now. */
  readonly current: string;
}

/** The pages that have tables made from the code. */
export function pagesWithTables(): readonly Page[] {
  return globSync(['docs/**/*.md', 'README.md'], { cwd: root })
    .map((path) => {
      const text = readFileSync(join(root, path), 'utf8');
      return { path, text, current: withTables(text) };
    })
    .filter(({ text }) => namesIn(text).length > 0);
}

/** Writes the tables that are not up to date. @returns the paths of the pages that changed */
export function writeTables(): readonly string[] {
  const stale = pagesWithTables().filter(({ text, current }) => text !== current);
  for (const { path, current } of stale) writeFileSync(join(root, path), current);
  return stale.map(({ path }) => path);
}

/** The pages of docs/api that differ from the declarations. `current` is empty for a subpath that was removed. */
export function staleApiPages(): readonly Page[] {
  const pages = apiPages();
  const existing = readdirSync(join(root, 'docs/api')).map((name) => `docs/api/${name}`);
  return [...new Set([...pages.keys(), ...existing])]
    .map((path) => {
      const text = existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : '';
      return { path, text, current: pages.get(path) ?? '' };
    })
    .filter(({ text, current }) => text !== current);
}

/** Brings docs/api up to date. @returns the paths of the pages that changed */
export function writeApiPages(): readonly string[] {
  const stale = staleApiPages();
  for (const { path, current } of stale) {
    if (current === '') rmSync(join(root, path));
    else writeFileSync(join(root, path), current);
  }
  return stale.map(({ path }) => path);
}

/** The names of the tables that a page has. */
export function namesIn(text: string): readonly string[] {
  return [...text.matchAll(marked)].map(({ groups }) => groups?.['name'] ?? '');
}

const marked = /(?<=^<!-- npm run docs: (?<name>[\w-]+) -->\n).*?(?=^<!-- end -->$)/gms;

function withTables(text: string): string {
  return text.replaceAll(marked, (_, name: string) => {
    const table = tables[name];
    if (table === undefined) throw new Error(`There is no table '${name}' in scripts/tables.`);
    return `\n${table()}\n\n`;
  });
}
