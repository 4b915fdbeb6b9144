/**
 * One of two servers answers 500 while its health check passes. An operator finds it from one agent, by the commands and
 * on the web page. Every member is a process. Screenshots go to `.cache/test/page`.
 */
// @module-tag long

import { mkdir } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startHttpAgent } from '../../support/agents/http-agent.ts';
import type { HttpAgent } from '../../support/agents/http-agent.ts';
import {
  chromium,
  expectSeen,
  expectSoon,
  openBehind,
  openBrowser,
} from '../../support/browser/browser.ts';
import { searchFor } from '../../support/browser/page-search.ts';
import { runFolkmootSubcommand } from '../../support/commands/run-subcommand.ts';
import { OrderedChild } from '../../support/processes/ordered-child.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const program = fileURLToPath(new URL('../../support/nodes/pricing-member.mjs', import.meta.url));
const screenshots = '.cache/test/page';
const avoided = 'avoided by 3 callers: failing';
const named = `${avoided} (web-1, web-2, web-3), for `;

describe('a server that fails its callers, and passes its check', () => {
  const members: OrderedChild[] = [];
  let agent: HttpAgent;
  let bad: OrderedChild;

  async function start(name: string, order: string): Promise<OrderedChild> {
    const member = new OrderedChild({ args: [program, name, agent.process.address] });
    members.push(member);
    await member.ready;
    await member.order(order);
    return member;
  }

  async function run(command: string, ...args: readonly string[]): Promise<string> {
    const address = `-rpc-addr=${agent.process.rpcAddress}`;
    return (await runFolkmootSubcommand([command, address, ...args])).stdout;
  }

  beforeAll(async () => {
    await mkdir(screenshots, { recursive: true });
    agent = await startHttpAgent({ name: 'agent' });
    await start('price-1', 'serve');
    bad = await start('price-2', 'serve');
    await Promise.all(['web-1', 'web-2', 'web-3'].map((name) => start(name, 'call')));
    await bad.order('answerWith', 500);
    await waitFor(async () => (await run('instances', 'pricing')).includes(avoided), {
      deadlineMs: 60_000,
    });
  });

  afterAll(async () => {
    await Promise.all(members.map((member) => member.kill()));
    await agent?.[Symbol.asyncDispose]();
  });

  it('comes first in `instances`, with its callers', async () => {
    const lines = (await run('instances', 'pricing')).split('\n');
    expect(lines.slice(1, 4)).toEqual([
      expect.stringMatching(/^passing +price-2/),
      expect.stringContaining(`  passing, but ${named}`),
      expect.stringMatching(/^passing +price-1/),
    ]);
    const caller = { reason: 'failing', since: expect.any(Number) };
    expect(JSON.parse(await run('instances', '-format=json', 'pricing'))).toMatchObject([
      { isUsable: true, trouble: `passing, but ${avoided}`, avoidedBy: [caller, caller, caller] },
      { trouble: '', avoidedBy: [] },
    ]);
  });

  it('is named by `top` and `doctor`', async () => {
    const top = await run('top');
    expect(top).toContain(`Instances that callers avoid\npricing  price-2  ${named}`);
    expect(top).toContain(`warning  pricing  2/2  price-2: passing, but ${avoided}`);
    expect(await run('doctor', '-peers=1')).toContain(
      `warn  callers         callers avoid 1 instance; pricing on price-2 is ${named}`,
    );
  });

  it.skipIf(chromium === undefined)('is shown on the page, until it has recovered', async () => {
    await using browser = await openBrowser();
    const page = await browser.newPage();
    await page.setViewport({ width: 1_280, height: 500 });
    await page.goto(`http://127.0.0.1:${agent.httpPort}/ui/`);
    await expectSeen(page, '1 warning', 'pricing', '2 of 2', `price-2: passing, but ${avoided}`);
    await page.click('a[href="#/services/pricing"]');
    await expectSeen(page, '2 of 2 instances usable', named, 'price-2', 'price-1');
    await expectSeen(page, 'folkmoot maint -node=price-2 -service=pricing -enable', 'price-1');
    await page.locator('summary').click();
    await expectSeen(page, 'web-1 (failing), web-2 (failing), web-3 (failing)');
    await page.screenshot({ path: `${screenshots}/callers.png` });
    await searchFor(page, 'nowhere');
    await expectSeen(page, 'No instance matches');
    // Only the full list has the reason behind a name.
    await searchFor(page, 'web-3 (failing)');
    await expectSeen(page, named);
    await searchFor(page, '');
    await bad.order('answerWith', 200);
    await waitFor(async () => (await page.title()).startsWith('pricing'), { deadlineMs: 60_000 });
    await expectSeen(page, 'price-1', 'price-2');
  });

  it.skipIf(chromium === undefined)('is counted in the title of a hidden tab', async () => {
    await using browser = await openBrowser();
    await bad.order('answerWith', 500);
    await waitFor(async () => (await run('top')).includes('avoided by'), { deadlineMs: 60_000 });
    // The first tab shows a file, so that the agent has no other page to ask for.
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${agent.httpPort}/ready`);
    await page.evaluate(`document.body.innerHTML = '<a href="/ui/#/nodes">nodes</a>'`);
    const tab = await openBehind(page, 'a');
    await expectSoon(async () => expect(await tab.title()).toBe('(1) Nodes – agent – Folkmoot'));
    expect(await tab.evaluate('document.hidden')).toBe(true);
  });

  it('has its later fault in the history of the commands', async () => {
    const text = 'The instance on price-2 turned critical (check ready).';
    await bad.order('report', 'critical');
    await waitFor(async () => (await run('top')).includes(`critical  pricing  ${text}`));
    expect((await run('instances', '-history', 'pricing')).split('\n')).toEqual([
      expect.stringMatching(/^20\S+Z {2}changed +2 instances on price-1, price-2 came/),
      expect.stringContaining(`Z  critical  ${text}`),
      '',
    ]);
    expect(JSON.parse(await run('instances', '-history', '-format=json', 'pricing'))).toEqual([
      expect.anything(),
      { at: expect.any(Number), status: 'critical', text },
    ]);
    expect(await run('instances', '-history', 'db')).toBe('This agent has seen no change of db.\n');
  });

  it.skipIf(chromium === undefined)(
    'has that fault and its end in the page’s History',
    async () => {
      await using browser = await openBrowser();
      const page = await browser.newPage();
      await page.setViewport({ width: 1_280, height: 500 });
      await page.goto(`http://127.0.0.1:${agent.httpPort}/ui/#/history`);
      await expectSeen(page, 'turned critical (check ready)', 'web-1');
      await bad.order('report', 'passing');
      await expectSeen(page, 'price-2 recovered (check ready)', 'turned critical');
      await page.screenshot({ path: `${screenshots}/history-of-services.png` });
      await page.click('.steps a.name');
      await page.locator('a::-p-text(What happened to it)').click();
      await expectSeen(page, 'History of pricing', 'recovered', 'came', 'history begins at');
      const names = await page.$$eval('.steps .name', (all) => all.map((one) => one.textContent));
      expect(names).toEqual(['pricing', 'pricing', 'pricing']);
    },
  );
});
