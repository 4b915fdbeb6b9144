/** The web page during an incident, on a wide and on a narrow screen. Screenshots go to `.cache/test/page`. */
// @module-tag long

import { mkdir } from 'node:fs/promises';

import type { Browser, Page } from 'puppeteer-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import {
  chromium,
  expectSeen,
  expectSoon,
  openBrowser,
  paleTexts,
  textOf,
} from '../../support/browser/browser.ts';

const screenshots = '.cache/test/page';
const word = 'w'.repeat(120);
const reason = `The disk is being replaced, see https://tickets.example.com/${word} and ask the storage team.`;
const ttl = { ttlMs: 3_600_000, initialStatus: 'passing' } as const;

describe.skipIf(chromium === undefined)('the web page in an incident', () => {
  const nodes: FolkmootNode[] = [];
  let browser: Browser;
  let page: Page;
  let base = '';

  async function start(name: string, tags = {}): Promise<[FolkmootNode, Registry]> {
    const node = await createNode({ name, tags, bind: '127.0.0.1:0', profile: 'local' });
    const [seed] = nodes;
    nodes.push(node);
    const registry = await createRegistry(node);
    if (seed !== undefined) await node.join([formatAddress(seed.address)]);
    return [node, registry];
  }

  beforeAll(async () => {
    await mkdir(screenshots, { recursive: true });
    browser = await openBrowser();
    page = await browser.newPage();
    const [reader, local] = await start('web-1');
    const server = await serveConsulHttp(reader, { listen: '127.0.0.1:0' });
    base = `http://${formatAddress(server.address)}/ui/#`;
    await local.register('web', { port: 80, tags: ['v2'] });
    await local.register('web', { id: 'old', port: 81, mode: 'draining' });
    const [, remote] = await start('web-2');
    const flapping = await remote.register('web', { port: 80, checks: [{ name: 'db', ...ttl }] });
    await flapping.report('db', 'passing');
    for (let at = 0; at < 7; at += 1) {
      await flapping.report('db', at % 2 === 0 ? 'critical' : 'passing', 'no connection to db-1');
    }
    await (await remote.register('web', { id: 'spare', port: 81 })).maintenance(true, reason);
    const [doomed, lost] = await start('web-3');
    await lost.register('web', { port: 80 });
    await page.goto(`${base}/services/web`);
    await expectSeen(page, '2 of 5 instances usable');
    await doomed.shutdown();
    await expectSeen(page, '1 of 5 instances usable');

    const [, wordy] = await start(word, { [word]: word });
    const long = await wordy.register(word, {
      id: `${word}-1`,
      address: word,
      port: 80,
      tags: [word],
      meta: { note: reason },
      taggedAddresses: { wan: { address: reason, port: 443 } },
      checks: [{ name: word, ...ttl }],
    });
    await long.report(word, 'passing');
    await long.report(word, 'critical', reason);
    await (wordy as unknown as ServiceRegistry).own.maintenance(true, reason);
  });

  afterAll(async () => {
    await browser?.close();
    await Promise.all(nodes.map((node) => node.shutdown()));
  });

  it('hides an age while its owner gives no answer, and shows it again afterwards', async () => {
    const expectAge = (isShown: boolean) =>
      expectSoon(async () => expect(/draining\s+for/.test(await textOf(page))).toBe(isShown));
    await page.goto(`${base}/services/web`);
    await expectAge(true);
    await page.evaluate('window.real = fetch; window.fetch = () => Promise.reject(new Error())');
    await expectAge(false);
    await page.evaluate('window.fetch = real');
    await expectAge(true);
  });

  it('says that the search has not read the problems that a row only counts', async () => {
    await page.goto(`${base}/services?q=draining`);
    await expectSeen(page, 'It reads only the two worst problems of each service.');
  });

  it('lists the services of a node with the worst first', async () => {
    await page.goto(`${base}/nodes/web-1`);
    await expectSeen(page, 'Why it counts as alive', 'draining', 'passing');
  });

  describe.each([1_280, 720, 375])('at a width of %i', (width) => {
    beforeAll(() => page.setViewport({ width, height: 700 }));

    it('shows how long each troubled instance has been out, and how often a check has changed', async () => {
      await page.goto(`${base}/services/web`);
      await expectSoon(async () => {
        const aged = (await textOf(page)).match(/\w+(?=\s+for \d+ (?:s|min))/g);
        expect(aged).toEqual(['failed', 'critical', 'maintenance', 'draining']);
      });
      await expectSeen(page, 'no connection to db-1', 'changed 7 times in ');
      expect(await textOf(page)).toMatch(/changed 7 times in (?:\d+ s|\d min)/);
      const changes = await page.$$eval('.changes li', (all) => all.map((one) => one.textContent));
      expect(changes.join()).toMatch(
        /^(?:.*?:\d\d UTC ■ critical,.*?:\d\d UTC ● passing,){2}[^,]*critical$/,
      );
      const badges = await page.$$eval('nav .badge.bad', (all) =>
        all.map((one) => one.textContent),
      );
      expect(badges).toEqual(['1 in trouble', '1 failed']);
      expect(await paleTexts(page)).toEqual([]);
    });

    it.each([
      ['services', 'services', 'web-3: node failed; web-2: db critical; 2 more'],
      ['service', 'services/web', 'changed 7 times'],
      ['long-service', `services/${word}`, 'changed once'],
      ['nodes', 'nodes', 'web: db critical; web: in maintenance'],
      ['long-node', `nodes/${word}`, 'It is in maintenance'],
      ['history', 'history', 'learned of it at'],
      ['map', `map?q=${word}`, 'from here'],
    ])('wraps the long texts of the view %s', async (name, view, text) => {
      await page.goto(`${base}/${view}`);
      await expectSeen(page, text);
      await page.screenshot({ path: `${screenshots}/${name}-${width}.png`, fullPage: true });
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
    });
  });
});
