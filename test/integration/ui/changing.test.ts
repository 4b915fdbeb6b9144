/** The web page while the cluster changes under it: what it counts, and where it keeps the keyboard. */
// @module-tag long

import { mkdir } from 'node:fs/promises';

import type { Browser, HTTPRequest, Page } from 'puppeteer-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import type { FolkmootRegistry } from 'folkmoot/registry';
import { searchFor } from '../../support/browser/page-search.ts';
import {
  chromium,
  expectSeen,
  expectSoon,
  openBrowser,
  textOf,
} from '../../support/browser/browser.ts';

const screenshots = '.cache/test/page';
const ttlMs = 3_600_000;

describe.skipIf(chromium === undefined)('the web page while the cluster changes', () => {
  let nodes: FolkmootNode[] = [];
  let registry: FolkmootRegistry;
  let browser: Browser;
  let page: Page;
  let origin = '';

  const focused = (): Promise<unknown> => page.evaluate('document.activeElement.textContent');

  async function start(name: string, bind = '127.0.0.1:0'): Promise<FolkmootNode> {
    const node = await createNode({ name, bind, profile: 'local' });
    if (nodes[0] !== undefined) await node.join([formatAddress(nodes[0].address)]);
    nodes.push(node);
    return node;
  }

  async function expectView(view: string, ...texts: readonly string[]): Promise<void> {
    await page.goto(`${origin}/ui/#/${view}`);
    await expectSeen(page, ...texts);
  }

  beforeAll(async () => {
    await mkdir(screenshots, { recursive: true });
    browser = await openBrowser();
  });

  beforeEach(async () => {
    const node = await start('a');
    registry = await createRegistry(node);
    origin = `http://${formatAddress((await serveConsulHttp(node, { listen: '127.0.0.1:0' })).address)}`;
    page = await browser.newPage();
    await page.setViewport({ width: 1_280, height: 500 });
  });

  afterEach(async () => {
    await page.close();
    await Promise.all(nodes.map((node) => node.shutdown()));
    nodes = [];
  });

  afterAll(() => browser?.close());

  it('has a badge for the check of a node without services, and for a service with a warning', async () => {
    const owner = await createRegistry(await start('b'));
    const checks = [{ name: 'lag', ttlMs, initialStatus: 'warning' } as const];
    await owner.register('db', { port: 80, checks });
    const body = JSON.stringify({ Name: 'disk', TTL: '1h' });
    await fetch(`${origin}/v1/agent/check/register`, { method: 'PUT', body });
    await expectView('nodes', 'Services 1', '1 warning', 'Nodes 2', '1 critical');
    expect(await page.title()).toBe('(2) Nodes – a – Folkmoot');
    expect(await page.$eval('tbody .mark', ({ className }) => className)).toBe('mark bad');
    await page.screenshot({ path: `${screenshots}/badges.png` });
  });

  it('counts a restarted node as changed, and finds its failure by the time that History shows', async () => {
    const first = await start('b');
    await expectView('nodes', 'Nodes 2');
    const before = Date.now();
    await first.shutdown();
    await expectView('history?q=declared', 'declared it failed');
    const failedAt = await page.$eval('.steps time', ({ dateTime }) => Date.parse(dateTime));
    await expectView('nodes', 'Go to the time');
    await page.$eval(
      'input[type=datetime-local]',
      (input, at) => {
        input.valueAsNumber = at - (at % 1_000) - new Date(at).getTimezoneOffset() * 60_000;
      },
      failedAt,
    );
    await page.click('.time button');
    await expectSeen(page, 'Nodes at', 'none changed since then', 'failed', 'b');
    await start('b', formatAddress(first.address));
    await expectView(`nodes?at=${before}`, '1 changed since then', 'b', 'alive again');
  });

  it('says how many instances the service’s view leaves out of its count, because their node failed long ago', async () => {
    for (const id of ['new', 'old']) await registry.register('db', { id, port: 80 });
    // The agent says this of an instance ten minutes after its node has failed.
    await page.evaluateOnNewDocument(`{
      const { parse } = JSON;
      Response.prototype.json = async function () { return JSON.parse(await this.text()); };
      const gone = { nodeStatus: 'failed', isUsable: false, isLongGone: true };
      JSON.parse = (text) => parse(text, (_, one) => (one?.id === 'old' ? { ...one, ...gone } : one));
    }`);
    await expectView('services/db', 'instances usable, not counting 1 whose node failed long ago');
  });

  it('links to a node whose name is a space, and lets no name reverse its line', async () => {
    await start(' ');
    await start('b\u202Ec');
    await expectView('nodes', '“ ”', 'b\uFFFDc');
    await page.click('a[href="#/nodes/%20"]');
    await expectSeen(page, '“ ”', 'Why it counts as alive');
    await expectView('nodes/b%E2%80%AEc', 'b\uFFFDc', 'Why it counts as alive');
    expect((await textOf(page)) + (await page.title())).not.toContain('\u202E');
  });

  it('names the server that is away, and keeps the partitions readable on a phone', async () => {
    const idle = { acquire: () => undefined, sync: false, release: () => undefined } as const;
    const servers = [];
    for (const each of [registry, await createRegistry(await start('b'))]) {
      servers.push(await each.register('log', { port: 80 }));
      await each.partitions('log', { count: 4, copies: 2 }).own(idle);
    }
    await page.setViewport({ width: 375, height: 900 });
    await expectView('services/log', 'all in place');
    await servers[1]?.deregister();
    await expectSeen(page, 'Missing', 'a server is away, or there are too few: b went at');
    await page.screenshot({ path: `${screenshots}/partitions-375.png`, fullPage: true });
    const strips = await page.$$eval('.partitions td svg', (all) =>
      all.map((strip) => [strip.getBoundingClientRect().x, strip.getBoundingClientRect().width]),
    );
    expect(strips).toEqual([
      [12, 351],
      [12, 351],
    ]);
    const label = `getComputedStyle(document.querySelector('.can-stop'), '::before').content`;
    expect(await page.evaluate(label)).toContain('Can stop');
  });

  it('shows the present for an empty time', () => expectView('nodes?at=', 'Go to the time'));

  it('returns the focus to the followed link after Back, and never hides it behind the table’s heading', async () => {
    await Promise.all(
      Array.from({ length: 60 }, (_, at) => registry.register(`s${100 + at}`, { port: 80 })),
    );
    await expectView('services', 's159');
    await page.focus('a[href="#/services/s150"]');
    await page.keyboard.press('Enter');
    await expectSeen(page, '1 of 1 instances usable');
    await page.goBack();
    await expectSoon(async () => expect(await focused()).toBe('s150'));
    expect(await page.evaluate('document.body.style.minHeight')).toBe('');
    await page.keyboard.down('Shift');
    for (let step = 0; step < 30; step += 1) {
      await page.keyboard.press('Tab');
      const isSeen = await page.evaluate(`{
        const { left, top } = document.activeElement.getBoundingClientRect();
        document.elementFromPoint(left + 1, top + 1) === document.activeElement;
      }`);
      expect(isSeen).toBe(true);
    }
    await page.keyboard.up('Shift');
    expect(await focused()).toBe('s120');
  });

  it('keeps the focus on a row that moves in its list', async () => {
    const checks = [{ name: 'up', ttlMs, initialStatus: 'passing' } as const];
    for (const name of ['api', 'db']) await registry.register(name, { port: 80 });
    const web = await registry.register('web', { port: 80, checks });
    await expectView('services', 'api', 'db', 'web');
    await page.focus('a[href="#/services/web"]');
    await web.report('up', 'critical');
    await expectSeen(page, 'Usable', 'down', 'web', 'api');
    expect(await focused()).toBe('web');
    await web.report('up', 'passing');
    await expectSeen(page, 'Usable', 'api', 'db', 'web');
    expect(await focused()).toBe('web');
  });

  it.each(['services/web', 'nodes/a'])(
    'keeps the focus in the search of %s while the only instance is registered again',
    async (view) => {
      const web = await registry.register('web', { port: 80 });
      await expectView(view, ':80');
      await searchFor(page, 'we');
      await web.deregister();
      await expectSoon(async () => expect(await textOf(page)).not.toContain(':80'));
      await registry.register('web', { port: 81 });
      await expectSeen(page, ':81');
      await page.keyboard.type('b');
      await expectSoon(async () => expect(page.url()).toContain('?q=web'));
    },
  );

  it('replaces its URL seldom while somebody types, and keeps the whole search for Back', async () => {
    const service = 'w'.repeat(40);
    await registry.register(service, { port: 80 });
    await expectView('services', service);
    await page.evaluate(`{
      const replace = history.replaceState.bind(history);
      history.replaceState = (...given) => replace(...given, (window.calls = (window.calls ?? 0) + 1));
      // No pause ends, however slowly the test types.
      const real = setTimeout;
      window.setTimeout = (run, ms) => real(run, ms === 400 ? 3_600_000 : ms);
    }`);
    await page.type('input[type=search]', service);
    expect(await page.evaluate('calls')).toBe(1);
    await page.click('tbody a');
    await expectSeen(page, 'instances usable');
    await page.goBack();
    expect(await page.evaluate('location.hash')).toContain(`?q=${service}`);
    // Back also leaves an entry, and must not drop the end of its search.
    await page.goForward();
    await expectSeen(page, 'instances usable');
    await page.type('input[type=search]', 'passing');
    await page.goBack();
    await page.goForward();
    expect(await page.evaluate('location.hash')).toContain('?q=passing');
  });

  it('finds only passing instances by that word, and offers to read the outputs that a search lacks', async () => {
    const checks = [
      { name: 'db', ttlMs },
      { name: 'up', ttlMs, initialStatus: 'passing' } as const,
    ];
    const all = await Promise.all(
      Array.from({ length: 203 }, (_, at) =>
        registry.register('web', { id: `w${100 + at}`, port: 80, checks }),
      ),
    );
    await all.at(-1)?.report('db', 'critical', '\u001B[31mneedle\u001B[0m found');
    await registry.register('web', { id: 'well', port: 80 });
    await expectView('services/web?q=passing', 'well');
    expect(await page.$$('tbody tr')).toHaveLength(1);
    await searchFor(page, 'needle');
    await expectSeen(page, 'lacks the outputs of 3 of 203');
    await page.click('.more');
    await expectSeen(page, 'w302', 'needle found');
  });

  it('says “yes” under “Can stop” only by a current answer, and lets a slow request end', async () => {
    const idle = { acquire: () => undefined, sync: false, release: () => undefined } as const;
    const registries = [registry, await createRegistry(await start('b'))];
    const servers = [];
    for (const each of registries) {
      const server = await each.register('log', { port: 80 });
      await each.partitions('log', { count: 4, copies: 2 }).own(idle);
      servers.push(server);
    }
    await expectView('services/log', 'all in place', 'yes', 'yes', 'no-holder', 'under-replicated');
    const held: HTTPRequest[] = [];
    const aborted: string[] = [];
    await page.setRequestInterception(true);
    page.on('requestfailed', (request) => aborted.push(request.url()));
    page.on('request', (request) => {
      if (request.url().includes('/data/partitions')) held.push(request);
      else void request.continue();
    });
    await servers[1]?.update({ tags: ['first'] });
    await expectSeen(page, 'first', 'not known yet', 'not known yet');
    await nodes[1]?.shutdown();
    await expectSeen(page, 'failed', '4 under-replicated');
    expect([held.length, aborted]).toEqual([1, []]);
    await page.setRequestInterception(false);
    await expectSeen(page, 'b failed', '0 (had 4)');
    await page.screenshot({ path: `${screenshots}/partitions.png` });
  });
});
