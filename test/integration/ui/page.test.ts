/** The web page, in a real browser. */
// @module-tag long

import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';

import type { Browser, Page } from 'puppeteer-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import manifest from '../../../package.json' with { type: 'json' };
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import {
  chromium,
  expectSeen,
  expectSoon,
  heardOf,
  openBrowser,
  paleTexts,
  textOf,
} from '../../support/browser/browser.ts';
import { startHostedNode } from '../../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../../support/nodes/folkmoot-host.ts';
import {
  expectEachRowFound,
  openSearchablePage,
  searchFor,
} from '../../support/browser/page-search.ts';

const hostile = '<img src=x onerror="document.title=\'run\'">';
const readToken = 'let me see';

describe.skipIf(chromium === undefined)('the web page, in Chromium', () => {
  let node: FolkmootNode;
  let other: FolkmootNode;
  /** In a process of its own, which can be stopped. */
  let third: HostedNode;
  let services: Registry;
  let checked: Server;
  let browser: Browser;
  let page: Page;
  let base = '';
  let lockedBase = '';
  const errors: string[] = [];

  beforeAll(async () => {
    checked = createServer((_, response) => response.writeHead(503).end(hostile));
    await new Promise<void>((resolve) => {
      checked.listen(0, '127.0.0.1', resolve);
    });
    const common = { bind: '127.0.0.1:0', profile: 'local' } as const;
    node = await createNode({ name: 'n1', ...common });
    other = await createNode({ name: 'n2', ...common, tags: { role: 'db' } });
    third = await startHostedNode({ name: 'n3', profile: 'local' });
    services = await createRegistry(other);
    const server = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
    const locked = await serveConsulHttp(node, { listen: '127.0.0.1:0', readToken });
    base = `http://${formatAddress(server.address)}`;
    lockedBase = `http://${formatAddress(locked.address)}`;
    await other.join([formatAddress(node.address)]);
    await third.join(formatAddress(node.address));
    browser = await openBrowser();
    page = await openSearchablePage(browser);
    page.on('pageerror', (error) => errors.push(String(error)));
  });

  afterAll(async () => {
    await browser?.close();
    await Promise.all([node, other].map((each) => each?.shutdown()));
    await third?.[Symbol.asyncDispose]();
    checked.close();
  });

  it("shows the node's release", async () => {
    await page.goto(base);
    await expectSeen(page, `Folkmoot ${manifest.version} as n1 sees it`);
  });

  it('shows services as they come, change and go, the worst first, without a reload', async () => {
    await page.goto(base);
    await page.evaluate('window.isSame = true');
    await expectSeen(page, 'Services', 'No service is registered.');
    const tags = [hostile.slice(0, 30)];
    const fine = await services.register({ service: 'fine', port: 80, tags });
    await expectSeen(page, 'passing', 'fine', '1 of 1', hostile.slice(0, 30));
    const { port } = checked.address() as AddressInfo;
    await services.register({ service: 'ill', port, checks: [{ http: '/', intervalMs: 1_000 }] });
    await expectSeen(page, 'down', 'ill', '0 of 1', 'n2: http critical', 'passing', 'fine');
    await fine.maintenance(true);
    await expectSeen(page, 'down', 'ill', 'down', 'fine', 'n2: in maintenance');
    const marks = await page.$$eval('td.status .mark', (all) => all.map((one) => one.className));
    expect(marks).toEqual(['mark bad', 'mark idle']);
    await expectSeen(page, 'Services 2, 1 in trouble');
    await fine.deregister();
    await expectSeen(page, 'Services 1, 1 in trouble');
    await expectSoon(async () => expect(await textOf(page)).not.toContain('fine'));
    expect(await page.evaluate('window.isSame')).toBe(true);
  });

  it('shows a wide record under one name for all spellings, and why a node is in maintenance', async () => {
    const taggedAddresses = { wan: { address: 'example.com', port: 443 } };
    await using _upper = await services.register('Node_Exporter', { id: 'x', taggedAddresses });
    await using _lower = await services.register('node_exporter', { id: 'y', port: 9_100 });
    await expectSeen(page, 'Node_Exporter', '2 of 2');
    // As an agent does it, for which the node has a record of its own.
    const { own } = services as unknown as ServiceRegistry;
    await own.maintenance(true, 'new disks');
    await page.goto(`${base}/ui/#/services/NODE_EXPORTER`);
    await expectSeen(page, 'new disks', 'wan: example.com:443', '127.0.0.1:9100');
    await page.goto(`${base}/ui/#/nodes/n2`);
    await expectSeen(page, 'Checks of the node', 'It is in maintenance: new disks');
    await own.maintenance(false, '');
    await expectSoon(async () => expect(await textOf(page)).not.toContain('Checks of the node'));
    await page.goto(`${base}/ui/#/services`);
  });

  it('finds services by name, tag and status', async () => {
    await services.register({ service: 'shop', port: 80, tags: ['v2'] });
    await expectSeen(page, 'ill', 'shop');
    for (const [typed, found, left] of [
      ['PASS v2', 'shop', 'http critical'],
      ['down', 'http critical', 'shop'],
    ] as const) {
      await page.click('input[type=search]', { count: 3 });
      await page.keyboard.type(typed);
      await expectSeen(page, found);
      await expectSoon(async () => expect(await textOf(page)).not.toContain(left));
    }
    await page.keyboard.type('er');
    await expectSeen(page, 'No service matches the search.');
  });

  it('shows the output of a check as text', async () => {
    await page.goto(`${base}/ui/#/services`);
    await expectSeen(page, 'ill');
    await page.click('a[href="#/services/ill"]');
    await expectSeen(page, 'ill', '0 of 1 instances usable', 'n2', '0 of 1 ok', '503', hostile);
    expect(await page.title()).toBe('(1) ill – Services – n1 – Folkmoot');
  });

  it('is used with the keyboard alone', async () => {
    const focused = (): Promise<unknown> => page.evaluate('document.activeElement.textContent');
    const tabTo = async (text: string): Promise<void> => {
      for (let presses = 0; presses < 20 && (await focused()) !== text; presses += 1) {
        await page.keyboard.press('Tab');
      }
      expect(await focused()).toBe(text);
    };
    await tabTo('0 of 1 ok');
    await page.keyboard.press('Enter');
    await expectSoon(async () =>
      expect(await heardOf(page)).toContain('button "0 of 1 ok", collapsed'),
    );
    await expectSoon(async () => expect(await textOf(page)).not.toContain('503'));
    await page.goto(`${base}/ui/#/nodes`);
    await expectSeen(page, 'alive', 'n2', 'ill: http critical', 'alive', 'n1');
    await page.keyboard.press('/');
    await page.keyboard.type('role=db');
    await expectSeen(page, 'n2');
    await expectSoon(async () => expect(await textOf(page)).not.toMatch(/alive\s+n1/));
    await tabTo('n2');
    await page.keyboard.press('Enter');
    await expectSeen(page, 'n2', 'alive since', 'role=db', 'ill', 'http critical');
    await expectSoon(async () => expect(await focused()).toBe('n2'));
  });

  it('names its parts for a screen reader, on a telephone too', async () => {
    for (const width of [1_280, 375]) {
      await page.setViewport({ width, height: 700 });
      await page.goto(`${base}/ui/#/services`);
      await expectSeen(page, 'ill');
      await expectSoon(async () =>
        expect(await heardOf(page)).toEqual(
          expect.arrayContaining([
            'navigation "Views"',
            'link "Services 2, 1 in trouble"',
            'heading "Services"',
            'searchbox "Search by name, tag or status"',
            'table "Services, the worst first"',
            'columnheader "Trouble"',
            'rowheader "ill"',
            'cell "down"',
            'cell "0 of 1"',
          ]),
        ),
      );
    }
  });

  it('fits on a telephone, and can be read in the light and in the dark', async () => {
    const views = [
      ['services', '0 of 1'],
      ['services/ill', 'instances usable'],
      ['nodes', 'Go to the time'],
      ['nodes/n2', 'alive since'],
      ['history', 'learned of it at'],
      ['map', 'Round trips from n1'],
    ] as const;
    await page.setViewport({ width: 375, height: 700 });
    for (const value of ['light', 'dark']) {
      await page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value }]);
      for (const [view, text] of views) {
        await page.goto(`${base}/ui/#/${view}`);
        await expectSeen(page, text);
        const widest = await page.evaluate('document.documentElement.scrollWidth');
        expect({ view, widest, pale: await paleTexts(page) }).toEqual({
          view,
          widest: 375,
          pale: [],
        });
      }
    }
    await page.setViewport({ width: 1_280, height: 700 });
  });

  it('asks for the read token if one is configured, and keeps it for the tab', async () => {
    await page.goto(lockedBase);
    await expectSeen(page, 'This agent needs a token');
    await page.type('input', 'wrong');
    await page.keyboard.press('Enter');
    await expectSeen(page, 'did not accept this token');
    await page.click('input', { count: 3 });
    await page.keyboard.type(readToken);
    await page.keyboard.press('Enter');
    await expectSeen(page, 'Services', 'ill');
    await page.reload();
    await expectSeen(page, 'Services', 'ill');
    expect(page.url()).not.toContain('let');
  });

  it('shows the round trips between nodes', async () => {
    await page.goto(`${base}/ui/#/map`);
    await expectSeen(page, 'Round trips from n1', 'n2', ' ms', 'from here');
    await page.click('a[href="#/map?from=n2"]');
    await expectSeen(page, 'Round trips from n2', 'n1', ' ms');
  });

  it('finds each row of each view by all the text that the row shows', async () => {
    await using full = await services.register('ill', {
      id: 'second',
      port: 81,
      zone: 'north',
      tags: ['v3'],
      meta: { build: 'abc' },
      taggedAddresses: { wan: { address: 'example.com', port: 443 } },
    });
    await full.maintenance(true, 'new disk');
    for (const [view, ...texts] of [
      ['services', 'new disk'],
      ['services/ill', 'build=abc'],
      ['nodes', 'Go to the time', 'new disk'],
      ['nodes/n2', 'alive since', 'new disk'],
      [`nodes?at=${Date.now()}`, 'Nodes at', 'same'],
      ['history', 'learned of it at'],
      ['map', 'from here'],
    ]) {
      await page.goto(`${base}/ui/#/${view}`);
      await expectSeen(page, ...texts);
      await expectEachRowFound(page);
    }
  });

  it('finds an instance by the output of its check, also after a search has hidden it', async () => {
    await page.goto(`${base}/ui/#/services/ill`);
    await expectSeen(page, hostile);
    await searchFor(page, 'nowhere');
    await expectSeen(page, 'No instance matches the search.');
    await searchFor(page, 'onerror');
    await expectSeen(page, '0 of 1 ok', hostile);
  });

  it('says that the search leaves out the outputs of passing instances', async () => {
    await using _ = await services.register('well', { port: 80 });
    await page.goto(`${base}/ui/#/services/well`);
    await expectSeen(page, '1 of 1 instances usable');
    await searchFor(page, 'nowhere');
    await expectSeen(page, 'It reads only the outputs of troubled instances.');
  });

  it('shows addresses on a telephone, and wraps a long one', async () => {
    const address = `${'a'.repeat(60)}.example.com`;
    await using _ = await services.register('far', { address, port: 80 });
    await page.setViewport({ width: 375, height: 700 });
    for (const [view, text] of [
      ['services/far', address],
      ['nodes', formatAddress(other.address)],
      ['nodes/n2', address],
    ] as const) {
      await page.goto(`${base}/ui/#/${view}`);
      await expectSeen(page, text);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375);
    }
    await page.setViewport({ width: 1_280, height: 700 });
  });

  it('shows a suspicion when it begins, and its outcome', async () => {
    await page.goto(`${base}/ui/#/history`);
    await expectSeen(page, 'History', 'n3', 'learned of it at');
    third.host.signal('SIGSTOP');
    await expectSeen(page, 'suspect', 'n3', 'suspects it');
    third.host.signal('SIGCONT');
    await expectSeen(page, 'alive', 'n3', 'suspect', 'n3', 'suspects it');
  });

  it('shows the nodes as they were at a time that is typed in', async () => {
    const before = await page.$eval('.steps li:last-child time', ({ dateTime }) => dateTime);
    await page.goto(`${base}/ui/#/nodes`);
    await expectSeen(page, 'Go to the time', 'n2');
    // How a person types it depends on the language of the browser.
    await page.$eval(
      'input[type=datetime-local]',
      (input, time) => {
        const date = new Date(new Date(time).setMilliseconds(1_000));
        input.valueAsNumber = date.getTime() - date.getTimezoneOffset() * 60_000;
      },
      before,
    );
    await page.click('.time button');
    await expectSeen(page, 'Nodes at', 'alive', 'n1', 'same');
    await page.goto(`${base}/ui/#/history`);
  });

  it('shows what happened and why, and the cluster at that time', async () => {
    await third.host.kill();
    await expectSeen(page, 'failed', 'n3', 'declared it failed', 'n3', 'learned of it at');
    await page.click('.steps li a');
    await expectSeen(page, 'Nodes at', 'failed', 'n3', 'same');
    const linked = await page.evaluate('location.hash');
    await page.click('.time button');
    expect(await page.evaluate('location.hash')).toBe(linked);
    await page.evaluate(`[...document.querySelectorAll('a')]
      .findLast((link) => link.textContent === 'Previous change').click()`);
    await expectSeen(page, 'Nodes at', 'changed since then', 'n3', 'failed');
    await page.click('a[href="#/nodes/n3"]');
    await expectSeen(
      page,
      'n3',
      'failed since',
      'Why it counts as failed',
      'learned of it at',
      'declared it failed',
    );
  });

  it('shows the present nodes if the address holds no time, and says if there is no such node', async () => {
    await page.goto(`${base}/ui/#/nodes?at=soon`);
    await expectSeen(page, 'Nodes', 'failed', 'n3', 'alive', 'n1');
    await page.goto(`${base}/ui/#/nodes/n4`);
    await expectSeen(page, 'n1 knows no node with this name.', 'history begins at');
  });

  it('closes its live connection while it is hidden, and catches up when it is shown', async () => {
    await page.goto(`${base}/ui/#/services`);
    await expectSeen(page, 'shop');
    const closed = new Promise((resolve) => {
      page.once('requestfailed', (request) => resolve(request.url()));
    });
    const front = await browser.newPage();
    expect(await closed).toBe(`${base}/ui/data/live`);
    await services.register({ service: 'late', port: 80 });
    await front.close();
    await page.bringToFront();
    await expectSeen(page, 'late');
  });

  it('does not show the checks of a dead instance as passing', async () => {
    const doomed = await createNode({ name: 'n5', bind: '127.0.0.1:0', profile: 'local' });
    try {
      const check = { ttlMs: 3_600_000, initialStatus: 'passing' } as const;
      await (await createRegistry(doomed)).register('doomed', { port: 80, checks: [check] });
      await doomed.join([formatAddress(node.address)]);
      await page.goto(`${base}/ui/#/services/doomed`);
      await expectSeen(page, '1 of 1 ok');
    } finally {
      await doomed.shutdown();
    }
    await expectSeen(page, 'failed', 'n5', '1 unknown');
    await page.click('td.checks button');
    await expectSeen(page, 'unknown', 'was passing before the node failed');
  });

  it('has reported no error in the browser', () => {
    expect(errors).toEqual([]);
  });
});
