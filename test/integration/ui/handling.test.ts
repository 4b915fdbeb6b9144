/** Typing, the keyboard and a phone's screen on the web page. Screenshots go to `.cache/test/page`. */
// @module-tag long

import { mkdir } from 'node:fs/promises';

import type { Browser, HTTPRequest, Page } from 'puppeteer-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import {
  chromium,
  expectSeen,
  expectSoon,
  hasLanguages,
  openBrowser,
  textOf,
} from '../../support/browser/browser.ts';

const screenshots = '.cache/test/page';

describe.skipIf(chromium === undefined)('handling the web page', () => {
  const nodes: FolkmootNode[] = [];
  let browser: Browser;
  let page: Page;
  let base = '';
  let lockedBase = '';

  const focused = (): Promise<unknown> => page.evaluate('document.activeElement.textContent');

  async function expectView(view: string, ...texts: readonly string[]): Promise<void> {
    await page.goto(`${base}/ui/#/${view}`);
    await expectSeen(page, ...texts);
  }

  async function put(path: string, body: unknown): Promise<void> {
    const response = await fetch(`${base}/v1/agent/${path}`, {
      method: 'PUT',
      body: JSON.stringify(body),
    });
    expect(response.status).toBe(200);
  }

  beforeAll(async () => {
    await mkdir(screenshots, { recursive: true });
    browser = await openBrowser('en_GB');
    page = await browser.newPage();
    await page.emulateTimezone('Asia/Kolkata');
    for (const name of ['n1', 'n2', 'n3']) {
      const node = await createNode({
        name,
        bind: '127.0.0.1:0',
        profile: 'local',
        tags: { rack: 'r7' },
      });
      if (nodes[0] !== undefined) await node.join([formatAddress(nodes[0].address)]);
      nodes.push(node);
    }
    const [reader, owner] = nodes as [FolkmootNode, FolkmootNode];
    const listen = '127.0.0.1:0';
    base = `http://${formatAddress((await serveConsulHttp(reader, { listen })).address)}`;
    lockedBase = `http://${formatAddress((await serveConsulHttp(reader, { listen, readToken: 'sésame' })).address)}`;
    const registry = await createRegistry(owner);
    await Promise.all(
      Array.from({ length: 210 }, (_, at) => registry.register(`s${100 + at}`, { port: 80 })),
    );
    for (const ID of ['api-1', 'api-2']) {
      const Check = { CheckID: `${ID}-up`, Name: 'Answers requests', TTL: '1h', Status: 'passing' };
      await put('service/register', { Name: 'api', ID, Port: 80, Tags: ['v2'], Check });
    }
    await put('check/register', { ID: 'disk', Name: 'Free space', TTL: '1h' });
    await put('check/update/disk', { Status: 'critical', Output: '99% full' });
  });

  beforeEach(() => page.setViewport({ width: 1_280, height: 700 }));

  afterAll(async () => {
    await browser?.close();
    await Promise.all(nodes.map((node) => node.shutdown()));
  });

  it.skipIf(!hasLanguages)('takes a time on a 24-hour clock, and goes there on Enter', async () => {
    await expectView('nodes', 'Go to the time');
    const entries = Number(await page.evaluate('history.length'));
    for (const [minute, entriesAdded, focus] of [
      [58, 1, 'H1'],
      [47, 2, 'INPUT'],
    ] as const) {
      await page.focus('.time input');
      await page.keyboard.type(`3101202420${minute}`);
      // An update of the page must not undo the typing.
      await nodes[2]?.setTags({ rack: 'r7', minute: String(minute) });
      await expectSoon(async () =>
        expect(await page.$eval('.latest a', ({ title }) => title)).toContain(`minute=${minute}`),
      );
      await page.keyboard.type('10\n');
      await expectSeen(page, `Nodes at 31 Jan 2024 20:${minute}:10 UTC`);
      expect(await page.evaluate('history.length')).toBe(entries + entriesAdded);
      expect(await page.evaluate('document.activeElement.tagName')).toBe(focus);
    }
  });

  it('keeps the search and the focus from one change to the next', async () => {
    await expectView('nodes?q=n2&at=1', 'It knows nothing of the time before.');
    await page.focus('a::-p-text(Next change)');
    await page.keyboard.press('Enter');
    await expectSeen(page, '1 node,', '2 came later', 'No node matches the search.');
    expect(await focused()).toBe('Next change');
  });

  it('keeps the focus after the last “Show more”, and the rows and the position after Back', async () => {
    await expectView('services', 'Show 11 more of 211');
    await page.focus('.more');
    await page.keyboard.press('Enter');
    await expectSeen(page, 's309');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Tab');
    expect(await focused()).toBe('s299');
    const position = Number(await page.evaluate('scrollY'));
    expect(position).toBeGreaterThan(700);
    await page.keyboard.press('Enter');
    await expectSeen(page, '1 of 1 instances usable');
    expect(await page.evaluate('scrollY')).toBe(0);
    await page.goBack();
    await expectSeen(page, 's309');
    expect(await page.evaluate('scrollY')).toBe(position);
  });

  it('keeps the position after Forward, and after a reload', async () => {
    await expectView('nodes', 'Go to the time');
    await page.click('nav a');
    await expectSeen(page, 's200');
    await page.evaluate('scrollTo({ top: 900 })');
    await page.goBack();
    await expectSeen(page, 'Go to the time');
    for (const step of [() => page.goForward(), () => page.reload()]) {
      await step();
      await expectSeen(page, 's200');
      expect(await page.evaluate('scrollY')).toBe(900);
    }
  });

  it('finds a node by its tag at an earlier time', async () => {
    await expectView(`nodes?at=${Date.now()}&q=rack%3Dr7`, 'Nodes at', 'n1', 'rack=r7', 'n2', 'n3');
  });

  it('finds an id that a merged line of History does not show', async () => {
    await expectView('history?q=s257', '210 services', 'Among them: s257.');
  });

  it('shows times in UTC, whatever the zone of the browser is', async () => {
    await expectView('history', 'history begins at');
    const [at, text] = await page.$eval('.steps time', (time) => [time.dateTime, time.textContent]);
    expect(text).toContain(`${at?.slice(11, 19)} UTC`);
  });

  it('refuses a token that is too long for a header, and asks again after a reload', async () => {
    await page.goto(lockedBase);
    await page.locator('input').click();
    await page.keyboard.sendCharacter('x'.repeat(20_000));
    await page.keyboard.press('Enter');
    await expectSeen(page, 'This token is too long.');
    await page.reload();
    await expectSeen(page, 'This agent needs a token');
  });

  it.each(['it’s', 'sеsame', 'sésame\u200B', ' '])(
    'refuses the token “%s”, and asks again after a reload',
    async (token) => {
      await page.goto(lockedBase);
      await page.locator('input').click();
      await page.keyboard.sendCharacter(token);
      await page.keyboard.press('Enter');
      await expectSeen(page, 'The agent did not accept this token.');
      await page.reload();
      await expectSeen(page, 'This agent needs a token');
      expect(await textOf(page)).not.toContain('did not accept');
    },
  );

  it('focuses the heading when the token is accepted', async () => {
    await page.goto(`${lockedBase}/ui/#/nodes`);
    await page.locator('input').click();
    await page.keyboard.type('sésame\n');
    await expectSeen(page, 'Go to the time');
    expect(await focused()).toBe('Nodes');
  });

  it.each([
    ['text/html', 'a proxy answered 403'],
    ['text/plain', 'This agent needs a token'],
  ])('keeps its token, and recovers from a passing 403 in %s', async (contentType, text) => {
    let isRefusing = true;
    const answer = (request: HTTPRequest): void => {
      if (isRefusing && request.url().includes('/data/'))
        void request.respond({ status: 403, contentType, body: 'No.' });
      else void request.continue();
    };
    await page.setRequestInterception(true);
    page.on('request', answer);
    await page.reload();
    await expectSeen(page, text);
    isRefusing = false;
    await expectSeen(page, 'Go to the time');
    page.off('request', answer);
    await page.setRequestInterception(false);
  });

  it('shows the failing check of the node below its instances, and the names of checks', async () => {
    const checks = [
      'Answers requests (api-1-up)',
      'Checks of the node',
      'Free space (disk)',
      '99% full',
    ];
    await expectView('services/api?q=99%25+api-1', 'critical', '1 of 2 ok', ...checks);
  });

  it('tells the instances of one node apart', async () => {
    await expectView('nodes/n1', 'Free space (disk)', 'api api-1', 'api api-2');
    await expectView('nodes/n1?q=api-2', 'api api-2');
  });

  it.each([
    ['tags-services', 'services?q=api', 'v2'],
    ['tags-service', 'services/api', 'v2'],
    ['tags-nodes', 'nodes', 'rack=r7'],
    ['then', 'nodes?at=1', 'history begins at'],
  ])('fits the view %s on a phone', async (name, view, text) => {
    await page.setViewport({ width: 375, height: 667 });
    await expectView(view, text);
    await page.screenshot({ path: `${screenshots}/${name}-375.png` });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375);
  });

  it('scrolls the map away from its table on a phone that lies on its side', async () => {
    await page.setViewport({ width: 667, height: 375 });
    await expectView('map', 'from here');
    // A long table, as in a larger cluster.
    await page.evaluate(`document.querySelector('.map > div').style.paddingBottom = '1000px';
      document.querySelector('table').scrollIntoView()`);
    await page.screenshot({ path: `${screenshots}/map-667.png` });
    const bottom = await page.$eval('.map svg', (map) => map.getBoundingClientRect().bottom);
    expect(bottom).toBeLessThanOrEqual(0);
  });
});
