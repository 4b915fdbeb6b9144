/** The counters that OBSERVING.md names exist. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const document = readFileSync(join(root, 'docs/operations/OBSERVING.md'), 'utf8');

/** The rows of the table whose first column has this heading. Cells are trimmed and have no backticks. */
function tableOf(head: string): readonly (readonly string[])[] {
  const lines = document.split('\n');
  const start = lines.findIndex((line) => line.startsWith(`| ${head}`));
  if (start === -1) throw new Error(`OBSERVING.md has no table with the head '${head}'`);
  const rows: string[][] = [];
  for (const line of lines.slice(start + 2)) {
    if (!line.startsWith('|')) break;
    rows.push(line.split('|').map((cell) => cell.trim().replaceAll('`', '')));
  }
  return rows.map(([, ...cells]) => cells);
}

function sourcesOf(...folders: readonly string[]): readonly string[] {
  return folders.flatMap((folder) =>
    globSync('**/*.ts', { cwd: join(root, 'src', folder) }).map((path) =>
      readFileSync(join(root, 'src', folder, path), 'utf8'),
    ),
  );
}

function wordsIn(texts: readonly string[], pattern: RegExp): ReadonlySet<string> {
  return new Set(
    texts.flatMap((text) => [...text.matchAll(pattern)].map(([, word]) => word ?? '')),
  );
}

it('each counter that OBSERVING.md lists exists in the source', () => {
  const counters = wordsIn(
    sourcesOf('core', 'catalogue', 'workers', 'ports/rpc', 'agent', 'seeds'),
    /readonly (\w+): number;/g,
  );
  for (const [counter = ''] of tableOf('counter')) expect(counters).toContain(counter);
});
