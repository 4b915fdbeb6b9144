// @module-tag io

import { stripVTControlCharacters } from 'node:util';

import { describe, expect, it } from 'vitest';

import { folded } from '../../../../src/agent/commands/wrapped.ts';
import { openCli } from '../../../support/commands/cli.ts';

const text = 'The member checkout-7d9f8b6c5d did not answer over UDP. '.repeat(4).trim();
const finding = { check: 'udp', verdict: 'warn', text, remedy: text };
const reasons = { name: 'b', observer: 'a', status: 'failed', chain: [], text: `Short.\n${text}` };

async function outputOf(line: string, columns?: number): Promise<string> {
  await using cli = await openCli({
    ...(columns && { terminal: { columns: () => columns, rows: () => 24, colour: true } }),
    extensions: new Map([
      ['folkmoot-doctor', { ask: async () => ({ verdict: 'warn', findings: [finding] }) }],
      ['folkmoot-why', { ask: async () => reasons }],
    ]),
  });
  return stripVTControlCharacters((await cli.run(line)).out);
}

describe.each([
  ['doctor', `warn  udp             ${text}\n      -> ${text}\n`],
  ['why b', `Short.\n${text}\n`],
])('`%s`', (line, piped) => {
  it('wraps nothing in a pipe', async () => {
    expect(await outputOf(line)).toBe(piped);
  });

  it.each([
    [200, 80],
    [80, 80],
    [30, 30],
  ])('wraps between words on a terminal of %i columns, at %i', async (columns, width) => {
    const out = await outputOf(line, columns);
    expect(out.split('\n').filter(({ length }) => length > width)).toEqual([]);
    expect(out.split(/\s+/)).toEqual(piped.split(/\s+/));
    expect(out.match(/^\S/gm)).toEqual(piped.match(/^\S/gm));
  });
});

it.each([
  ['It failed', '39 s ago.'],
  ['It waited', '39 min.'],
  ['It tried 39', 'seeds.'],
])('keeps a number with its unit, and wraps between “%s” and “%s”', (...lines) => {
  expect(folded(lines.join(' '), 13)).toEqual(lines);
});
