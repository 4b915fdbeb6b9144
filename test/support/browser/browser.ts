/** A browser for tests of the page for people, driven by what a person sees and does. */

import { existsSync } from 'node:fs';

import { launch } from 'puppeteer-core';
import type { Browser, Page, SerializedAXNode } from 'puppeteer-core';

import { findProgram } from '../machine/programs.ts';
import { waitFor } from '../results/wait-for.ts';

/** Debian's; `undefined`: it is not installed. */
export const chromium = findProgram('chromium');

/** Whether Debian's `chromium-l10n` is installed. Without it, Chromium knows only the USA's 12-hour clock. */
export const hasLanguages = existsSync('/usr/lib/chromium/locales/en-GB.pak');

export function openBrowser(language = 'en_US'): Promise<Browser> {
  // Its sandbox is not for root, as whom CI runs.
  const args = ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage'];
  return launch({
    executablePath: chromium ?? '',
    args,
    env: { ...process.env, LANGUAGE: language },
  });
}

/** Follows a link with Ctrl+click, which opens a tab that stays hidden. */
export async function openBehind(page: Page, selector: string): Promise<Page> {
  const before = new Set(page.browser().targets());
  await page.keyboard.down('Control');
  await page.click(selector);
  await page.keyboard.up('Control');
  const target = await page
    .browser()
    .waitForTarget((one) => !before.has(one) && one.url().includes('#/'));
  return target.asPage();
}

/** The text of a page as it is seen, with tabs between the cells of tables. */
export function textOf(page: Page): Promise<string> {
  return page.evaluate('document.body.innerText') as Promise<string>;
}

/** Waits until the page shows all of these, in this order. */
export async function expectSeen(page: Page, ...texts: readonly string[]): Promise<void> {
  let seen = '';
  await waitFor(
    async () => {
      seen = await textOf(page);
      let at = 0;
      for (const text of texts) {
        at = seen.indexOf(text, at);
        if (at === -1) return false;
        at += text.length;
      }
      return true;
    },
    { describe: `the page shows ${texts.join(' … ')}` },
  ).catch((error: unknown) => {
    throw new Error(`${String(error)}\nThe page shows:\n${seen}`, { cause: error });
  });
}

/** Waits until `check` throws no more: the page follows a key or a change with the next picture. */
export async function expectSoon(check: () => Promise<void>): Promise<void> {
  await waitFor(async () => {
    await check();
    return true;
  });
}

/** What a screen reader has to read out, a line for each thing: `link "Nodes"`. Things without a name are left out. */
export async function heardOf(page: Page): Promise<readonly string[]> {
  const lines: string[] = [];
  const read = ({ role, name = '', expanded, children = [] }: SerializedAXNode): void => {
    const state = expanded === undefined ? '' : expanded ? ', expanded' : ', collapsed';
    if (name !== '' && !/text/i.test(role)) lines.push(`${role} "${name.trim()}"${state}`);
    for (const child of children) read(child);
  };
  const all = await page.accessibility.snapshot({ interestingOnly: false });
  if (all !== null) read(all);
  return lines;
}

/** Texts that differ too little from what is behind them, by WCAG's level AA, with the ratio. */
export function paleTexts(page: Page): Promise<readonly string[]> {
  return page.evaluate(`(() => {
    const numbers = (colour) => (colour.match(/[\\d.]+/g) ?? []).map(Number);
    const light = (colour) => {
      const [r, g, b] = numbers(colour).map((part) => {
        const share = part / 255;
        return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
      });
      return 0.2126 * r + 0.7152 * g + 0.0722 * b;
    };
    const behind = (element) => {
      const { backgroundColor } = getComputedStyle(element);
      const isSeeThrough = numbers(backgroundColor)[3] === 0;
      return isSeeThrough && element.parentElement ? behind(element.parentElement) : backgroundColor;
    };
    const pale = new Set();
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const { textContent, parentElement } = walker.currentNode;
      if (textContent.trim() === '' || parentElement.getClientRects().length === 0) continue;
      const style = getComputedStyle(parentElement);
      const text = light(parentElement instanceof SVGElement ? style.fill : style.color);
      const ground = light(behind(parentElement));
      const ratio = (Math.max(text, ground) + 0.05) / (Math.min(text, ground) + 0.05);
      if (ratio < 4.5) pale.add(textContent + ': ' + ratio.toFixed(1));
    }
    return [...pale];
  })()`) as Promise<readonly string[]>;
}
