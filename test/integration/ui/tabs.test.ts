/** A URL of the web page shows the same view in every tab, and an empty view means that there is nothing. */
// @module-tag long

import type { Browser, HTTPRequest, Page } from 'puppeteer-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { startHttpAgent } from '../../support/agents/http-agent.ts';
import type { HttpAgent } from '../../support/agents/http-agent.ts';
import {
  chromium,
  expectSeen,
  expectSoon,
  openBehind,
  openBrowser,
  textOf,
} from '../../support/browser/browser.ts';

describe.skipIf(chromium === undefined)('the web page in several tabs', () => {
  const nodes: FolkmootNode[] = [];
  let agent: HttpAgent;
  let browser: Browser;
  let page: Page;
  let base = '';
  let failedAt = 0;

  async function start(name: string): Promise<FolkmootNode> {
    const node = await createNode({ name, bind: '127.0.0.1:0', profile: 'local' });
    nodes.push(node);
    await node.join([agent.process.address]);
    return node;
  }

  async function expectView(view: string, ...texts: readonly string[]): Promise<void> {
    await page.goto(`${base}/${view}`);
    await expectSeen(page, ...texts);
  }

  /** Holds back the page's requests for `path`, until the returned function lets them pass. */
  async function hold(path: string, held: HTTPRequest[]): Promise<() => void> {
    let isHolding = true;
    await page.setRequestInterception(true);
    page.on('request', (request) => {
      if (isHolding && request.url().includes(`/data/${path}`)) held.push(request);
      else void request.continue();
    });
    return () => void (isHolding = false);
  }

  beforeAll(async () => {
    agent = await startHttpAgent({ name: 'a', config: { profile: 'local' } });
    base = `http://127.0.0.1:${agent.httpPort}/ui/#`;
    browser = await openBrowser();
    page = await browser.newPage();
    const owner = await start('owner');
    const checks = [{ name: 'db', ttlMs: 3_600_000 }];
    const web = await (await createRegistry(owner)).register('web', { port: 80, checks });
    await web.report('db', 'critical', 'too many connections');
    await (await start('d')).shutdown();
    await expectView('nodes/d', 'failed since');
    failedAt = Date.now();
    await page.close();
  });

  beforeEach(async () => void (page = await browser.newPage()));

  afterEach(async () => {
    for (const tab of (await browser.pages()).slice(1)) await tab.close();
  });

  afterAll(async () => {
    await browser?.close();
    await Promise.all(nodes.map((node) => node.shutdown()));
    await agent?.[Symbol.asyncDispose]();
  });

  it.each([
    ['a time', '.steps a[title]', ['3 nodes, none changed since then', 'failed', 'd']],
    ['a failed node', '.steps a.name', ['Why it counts as failed', 'declared it failed']],
    ['the map', 'nav a[href="#/map"]', ['owner', 'from here']],
  ])('loads %s in a hidden tab', async (_, link, texts) => {
    await expectView('history?q=failed', 'declared it failed', 'history begins at');
    const tab = await openBehind(page, link);
    expect(await tab.evaluate('document.hidden')).toBe(true);
    await expectSeen(tab, ...texts);
  });

  it('shows the cause of a failure that a hidden tab has heard of', async () => {
    // The minute that a hidden tab waits for its next update passes in a second.
    await page.evaluateOnNewDocument(`{
      const real = setTimeout;
      window.setTimeout = (run, ms) => real(run, ms === 60_000 ? 1_000 : ms);
    }`);
    const doomed = await start('doomed');
    await expectView('nodes/doomed', 'Why it counts as alive');
    await browser.newPage();
    await doomed.shutdown();
    await expectSeen(page, 'failed since');
    expect(await page.evaluate('document.hidden')).toBe(true);
    await page.bringToFront();
    await expectSeen(page, 'Why it counts as failed', 'declared it failed');
  });

  it('finds an instance by the output of its check in a new tab', async () => {
    await expectView('services/web?q=connections', 'owner', 'too many connections');
  });

  it('finds old entries and changes in a new tab, and lists those of one node', async () => {
    const busy = await start('busy');
    for (let round = 1; round <= 205; round += 1) {
      await busy.setTags({ round: String(round) });
      // Gossip would merge changes that follow each other so quickly.
      await busy.join([agent.process.address]);
    }
    await expectView('history', 'round=205', 'more of', 'history begins at');
    expect(await textOf(page)).not.toContain('declared it failed');
    await expectView('history?q=declared', 'declared it failed');
    await expectView(`nodes?at=${failedAt}`, 'none changed since then');
    await page.click('a::-p-text(Previous change)');
    await expectSoon(async () => expect(page.url()).not.toContain(String(failedAt)));
    await expectView('nodes/d', 'All that happened to it');
    const tab = await openBehind(page, 'a::-p-text(All that happened)');
    await expectSeen(tab, 'History of d', 'declared it failed', 'learned of it at');
    const names = await tab.$$eval('.steps .name', (all) => all.map((one) => one.textContent));
    expect(new Set(names)).toEqual(new Set(['d']));
  });

  it.each([
    ['then', () => `nodes?at=${failedAt}`, 'the nodes', 'changed since then'],
    ['why', () => 'nodes/d', 'the reasons', 'declared it failed'],
    ['steps', () => 'history?node=d', 'the older entries', 'declared it failed'],
    ['instances', () => 'services/web', 'the instances', 'too many connections'],
    ['instances', () => 'nodes/owner', 'the services', 'db critical'],
    ['places', () => 'map', 'the round trips', 'from here'],
    ['outputs', () => 'services/web', 'the outputs', 'too many connections'],
  ])(
    'says that data/%s is loading or has failed, and tries again',
    async (path, view, what, text) => {
      const held: HTTPRequest[] = [];
      const release = await hold(path, held);
      await expectView(view(), `Loading ${what} …`);
      expect(await textOf(page)).not.toMatch(/\bNo \w+|0 nodes/);
      await expectSoon(async () => expect(held).toHaveLength(1));
      await held[0]?.abort();
      await expectSeen(page, `Could not load ${what}: The agent cannot be reached.`);
      release();
      await Promise.all(held.slice(1).map((request) => request.continue()));
      await expectSeen(page, text);
      expect(await textOf(page)).not.toContain('Could not');
    },
  );

  it('serves eight visible windows, and goes on when the one with the stream closes', async () => {
    const windows: Page[] = [];
    for (let count = 0; count < 8; count += 1) {
      const window = await browser.newPage({ type: 'window' });
      windows.push(window);
      await window.goto(`${base}/services/web`);
      await expectSeen(window, 'too many connections');
    }
    const [first] = windows as [Page];
    expect(await first.evaluate('document.hidden')).toBe(false);
    for (const Name of ['before', 'after']) {
      const url = `http://127.0.0.1:${agent.httpPort}/v1/agent/service/register`;
      await fetch(url, { method: 'PUT', body: JSON.stringify({ Name, Port: 80 }) });
      for (const window of windows)
        await expectSeen(window, `Services ${Name === 'before' ? 2 : 3}`);
      await windows.pop()?.close();
    }
  });

  it('says which outputs a search has not read', async () => {
    await hold('outputs', []);
    await expectView(
      'services/web?q=connections',
      'lacks the outputs of 1 of 1 troubled instances',
    );
    expect(await textOf(page)).not.toContain('No instance');
  });

  it('counts nothing before the agent has answered', async () => {
    await hold('live', []);
    await expectView('nodes', 'Asking the agent');
    expect(await page.$eval('header', (header) => header.textContent)).not.toMatch(/\d|sees it/);
  });

  it.each([
    ['constructor', 'Usable'],
    ['map?from=nobody', 'a knows no coordinate of nobody.'],
    ['nodes?at=9999999999999', 'That time has not come yet.'],
    ['history?q=nowhere', 'No entry matches the search.'],
  ])('shows a true view for #/%s', (view, text) => expectView(view, text));

  it('says that a hung agent does not answer, and recovers on the same connection', async () => {
    await expectView('nodes', 'owner');
    const asked: string[] = [];
    page.on('request', (request) => asked.push(request.url()));
    agent.process.signal('SIGSTOP');
    try {
      await expectSeen(page, 'The agent does not answer. This data is from');
    } finally {
      agent.process.signal('SIGCONT');
    }
    await expectSoon(async () => expect(await textOf(page)).not.toContain('does not answer'));
    expect(asked).toEqual([]);
  });

  it('follows a restart of the agent, and says that its history now begins later', async () => {
    await expectView(`nodes?at=${failedAt}`, 'changed since then');
    const then = page;
    page = await browser.newPage();
    await expectView('history?node=d', 'declared it failed');
    const history = page;
    await agent.restart();
    await then.bringToFront();
    await expectSeen(then, 'history begins at', 'It knows nothing of the time before.');
    expect(await textOf(then)).not.toMatch(/0 nodes|No node/);
    await history.bringToFront();
    await expectSeen(history, 'No history entries.', 'history begins at');
  });

  it('shows the new reasons after a restart that gives the same history again', async () => {
    await using alone = await startHttpAgent({ name: 'alone' });
    await page.goto(`http://127.0.0.1:${alone.httpPort}/ui/#/nodes/alone`);
    await expectSeen(page, 'alone was started.');
    const restartedAt = Date.now();
    await alone.restart();
    await expectSoon(async () => {
      const startedAt = await page.$eval('.why time', ({ dateTime }) => Date.parse(dateTime));
      expect(startedAt).toBeGreaterThan(restartedAt);
    });
  });

  it('loads the page again when the agent has another release', async () => {
    await expectView('nodes', 'Go to the time');
    await page.evaluate(`{
      const { parse } = JSON;
      JSON.parse = (text) => ({ ...parse(text), release: '99.0.0' });
    }`);
    const loaded = new Promise((resolve) => {
      page.once('load', resolve);
    });
    // The tab connects again when it returns to the front.
    const closed = new Promise((resolve) => {
      page.once('requestfailed', resolve);
    });
    await browser.newPage();
    await closed;
    await page.bringToFront();
    await loaded;
    await expectSeen(page, 'Go to the time');
    expect(await textOf(page)).not.toContain('99.0.0');
  });
});
