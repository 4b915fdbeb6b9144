/** The counters that OBSERVING.md names exist in the place that it gives. */

import { readFileSync } from 'node:fs';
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

/** The interfaces that describe each place of the table, as a file in `src` and a name. */
const interfacesOf: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  'stats()': [
    ['workers/runtime.ts', 'RuntimeStats'],
    ['core/engine-stats.ts', 'EngineStats'],
  ],
  'stats().catalogue': [['catalogue/view.ts', 'CatalogueStats']],
  'RPC server': [['ports/rpc/server/rpc-server.ts', 'RpcServerStats']],
  mDNS: [['seeds/mdns/mdns.ts', 'MdnsStats']],
};

function numberFieldsOf(path: string, name: string): readonly string[] {
  const source = readFileSync(join(root, 'src', path), 'utf8');
  const [body = ''] = new RegExp(`^export interface ${name} .*?^}`, 'ms').exec(source) ?? [];
  return body.match(/(?<=^ {2}readonly )\w+(?=: number;)/gm) ?? [];
}

it('each counter that OBSERVING.md lists is a field of the statistics that its row names', () => {
  const rows = tableOf('counter');
  expect(new Set(rows.map(([, place]) => place))).toEqual(new Set(Object.keys(interfacesOf)));
  for (const [counter = '', place = ''] of rows) {
    const fields = interfacesOf[place]?.flatMap(([path, name]) => numberFieldsOf(path, name));
    expect(fields, `the fields of ${place}`).toContain(counter);
  }
});
