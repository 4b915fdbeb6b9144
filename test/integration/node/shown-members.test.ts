/** The examples that show the members, in the terminal and on a web page: they run as they stand. */
// @module-tag long

import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { describe, expect, it } from 'vitest';
import { Child } from '../../support/processes/child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';

describe('the board in the terminal', () => {
  it('shows who is here, who dies, and who leaves', async () => {
    const [here, other] = [await address(), await address()];
    await using board = example('board.mjs', here);
    await expectBoard(board, [`alive ${here}`]);
    const dying = example('board.mjs', other, here);
    await expectBoard(board, [`alive ${here}`, `alive ${other}`]);
    await dying.kill();
    await expectBoard(board, [`alive ${here}`, `failed ${other}`]);
    await using leaving = example('board.mjs', other, here);
    await expectBoard(board, [`alive ${here}`, `alive ${other}`]);
    // A seed lists a member before that member has its reply. Until then, the member has nobody to tell of a leave.
    await waitFor(() => leaving.text().includes(`${here} pid=`), { describe: 'it lists its seed' });
    await expectEnd(leaving);
    await expectBoard(board, [`alive ${here}`, `left ${other}`]);
    await expectEnd(board);
  });
});

describe('the React component', () => {
  it('shows the members as they are when it is rendered', async () => {
    const [here, other] = [await address(), await address()];
    await using page = example('member-page.mjs', here);
    await waitFor(() => page.lines.length > 0, { describe: 'the page has an address' });
    const [url = ''] = page.lines;
    const alive = `<li class="alive">${here} is alive</li>`;
    expect(await read(url)).toBe(`<ul>${alive}</ul>`);
    await using joining = example('member-page.mjs', other, here);
    const both = `<ul>${alive}<li class="alive">${other} is alive</li></ul>`;
    await waitFor(async () => (await read(url)) === both, { describe: 'it shows who joined' });
    await waitFor(async () => (await read(joining.lines[0] ?? '')).includes(alive));
    await expectEnd(joining);
    const one = `<ul>${alive}<li class="left">${other} is left</li></ul>`;
    await waitFor(async () => (await read(url)) === one, { describe: 'it shows who left' });
    await expectEnd(page);
  });
});

function pathOf(name: string): string {
  return fileURLToPath(new URL(`../../../examples/${name}`, import.meta.url));
}

function example(name: string, ...args: readonly string[]): Child {
  return new Child({ command: process.execPath, args: [pathOf(name), ...args] });
}

async function address(): Promise<string> {
  return `127.0.0.1:${await freePort('127.0.0.1')}`;
}

/** Without a terminal, each board follows the last: the newest lines are what it shows. */
async function expectBoard(board: Child, members: readonly string[]): Promise<void> {
  const isShown = (): boolean => {
    const shown = board.lines.slice(-members.length).map(withoutTags);
    return shown.join('\n') === members.join('\n');
  };
  await waitFor(isShown, { describe: `the board shows ${members.join(', ')}` });
}

function withoutTags(line: string): string {
  return stripVTControlCharacters(line).split(/ +/).slice(0, 2).join(' ');
}

async function read(url: string): Promise<string> {
  const response = await fetch(url);
  return response.text();
}

async function expectEnd(child: Child): Promise<void> {
  // A peer can list the member before its program handles signals. The program prints only after that.
  await waitFor(() => child.lines.length > 0, { describe: 'the program has started' });
  child.signal('SIGINT');
  await child.ended;
  expect({ code: child.process.exitCode, text: child.text() }).toMatchObject({ code: 0 });
}
