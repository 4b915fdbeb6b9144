/** Uses the search box of the web page as a person does. */

import type { Browser, Page } from 'puppeteer-core';
import { expect } from 'vitest';

import { expectSoon } from './browser.ts';

/** Opens a page whose polled answers {@link expectEachRowFound} can hold back, also those that are under way. */
export async function openSearchablePage(browser: Browser): Promise<Page> {
  const page = await browser.newPage();
  await page.evaluateOnNewDocument(`{
    const { json } = Response.prototype;
    Response.prototype.json = function () { return json.call(this).finally(() => window.held); };
  }`);
  return page;
}

/** Lets {@link expectEachRowFound} hold back the stream of changes too. Call it before the page is loaded. */
export async function holdChangesToo(page: Page): Promise<void> {
  await page.evaluateOnNewDocument(`{
    const { prototype } = ReadableStreamDefaultReader;
    const { read } = prototype;
    prototype.read = function () { return read.call(this).finally(() => window.held); };
  }`);
}

/** The text of each row, without the symbols of statuses and the map's link, which are not data. */
async function rowsOf(page: Page): Promise<readonly string[]> {
  const rows = await page.$$eval('tbody tr:not(.detail), .steps li', (all) =>
    all.map((row) => row.innerHTML),
  );
  return rows.map((row) =>
    row
      .replaceAll(/<svg.*?<\/svg>|<[^>]*>|[●▲○■]|from here/g, ' ')
      .replaceAll(/\s+/g, ' ')
      .trim(),
  );
}

export async function searchFor(page: Page, text: string): Promise<void> {
  // A click could miss: while the stream is held back, the banner of a silent agent appears, and moves the box.
  await page.$eval('input[type=search]', (box) => {
    box.focus();
    box.select();
  });
  await (text === '' ? page.keyboard.press('Backspace') : page.keyboard.sendCharacter(text));
}

/** Checks that a search for the whole text of a row finds that row, and that a search for other text hides it. */
export async function expectEachRowFound(page: Page): Promise<void> {
  // The page gets no answers meanwhile. Otherwise a row could change between reading it and searching for it.
  await page.evaluate('void (window.held = new Promise((resolve) => (window.release = resolve)))');
  // Timers fire in order, so the page's last batch of answers is shown before this longer one ends.
  await page.evaluate('new Promise((resolve) => setTimeout(resolve, 100))');
  const rows = await rowsOf(page);
  expect(rows).not.toEqual([]);
  for (const row of rows) {
    await searchFor(page, 'nowhere');
    await expectSoon(async () => expect(await rowsOf(page)).toEqual([]));
    await searchFor(page, row);
    await expectSoon(async () => expect(await rowsOf(page)).toContain(row));
  }
  await searchFor(page, '');
  await expectSoon(async () => expect(await rowsOf(page)).toHaveLength(rows.length));
  await page.evaluate('window.release()');
}
