/** The web page behind a real nginx with its default settings, and while its agent is away or wants a token. */
// @module-tag long

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Browser, Page } from 'puppeteer-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startHttpAgent } from '../../support/agents/http-agent.ts';
import type { HttpAgent } from '../../support/agents/http-agent.ts';
import {
  chromium,
  expectSeen,
  expectSoon,
  openBrowser,
  textOf,
} from '../../support/browser/browser.ts';
import { freePort } from '../../support/machine/ports.ts';
import { findProgram } from '../../support/machine/programs.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { Child } from '../../support/processes/child.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const nginx = findProgram('nginx');
const config = { profile: 'local', disable_coordinates: true };
const screenshots = '.cache/test/page';

describe.skipIf(chromium === undefined || nginx === undefined)('the web page behind nginx', () => {
  let home = '';
  let agent: HttpAgent;
  let proxy: Child;
  let browser: Browser;
  let page: Page;
  let origin = '';

  async function register(Name: string): Promise<void> {
    const url = `http://127.0.0.1:${agent.httpPort}/v1/agent/service/register`;
    const response = await fetch(url, { method: 'PUT', body: JSON.stringify({ Name, Port: 80 }) });
    expect(response.status).toBe(200);
  }

  async function submit(token: string): Promise<void> {
    await page.locator('input[type=password]').click();
    await page.keyboard.sendCharacter(token);
    await page.keyboard.press('Enter');
  }

  beforeAll(async () => {
    await mkdir(screenshots, { recursive: true });
    home = makeFolder();
    agent = await startHttpAgent({ name: 'a', config });
    const port = await freePort('127.0.0.1');
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (name) => `${name}_temp_path ${home}/${name};`,
    );
    const pass = `proxy_pass http://127.0.0.1:${agent.httpPort}/;`;
    const file = join(home, 'nginx.conf');
    await writeFile(
      file,
      `daemon off; master_process off; pid ${home}/nginx.pid; error_log stderr; events {}
      http { access_log off; ${paths.join(' ')}
        server { listen 127.0.0.1:${port};
          location /cluster/ { ${pass} } } }`,
    );
    proxy = new Child({ command: nginx ?? '', args: ['-p', home, '-c', file] });
    origin = `http://127.0.0.1:${port}`;
    await waitFor(async () => (await fetch(`${origin}/cluster/ui/`)).ok);
    browser = await openBrowser();
    page = await browser.newPage();
    await page.setViewport({ width: 1_280, height: 500 });
  });

  afterAll(async () => {
    await browser?.close();
    await proxy?.kill();
    await agent?.[Symbol.asyncDispose]();
    await removeFolder(home);
  });

  it('passes on the agent’s own refusal, which names a key of its configuration', async () => {
    await page.goto(`${origin}/cluster/ui/#/map`);
    await expectSeen(page, 'turned off: by disable_coordinates on an agent');
  });

  it('loads below the proxy’s path, and shows each change as it happens', async () => {
    await page.goto(`${origin}/cluster/ui`);
    await expectSeen(page, 'No service is registered. See the node of this cluster.');
    await register('web');
    await expectSeen(page, 'passing', 'web', '1 of 1');
  });

  it('says in a sentence, at any position and in the title, that its data is old', async () => {
    await Promise.all(Array.from({ length: 60 }, (_, at) => register(`s${at}`)));
    await expectSeen(page, 'Services 61');
    await page.evaluate('scrollTo({ top: 1_000 })');
    await agent.process.kill();
    await expectSeen(page, 'The agent cannot be reached: a proxy answered 502.');
    await page.screenshot({ path: `${screenshots}/old-data.png` });
    expect(await textOf(page)).toMatch(/This data is from \d+ \w{3} \d{4} \d\d:\d\d:\d\d UTC\./);
    expect(await page.evaluate('scrollY')).toBeGreaterThan(500);
    expect(await page.evaluate('document.elementFromPoint(600, 10).role')).toBe('alert');
    const gap =
      await page.evaluate(`document.querySelector('thead th').getBoundingClientRect().top -
      document.querySelector('.lost').getBoundingClientRect().bottom`);
    expect(gap).toBe(0);
    expect(await page.title()).toBe('(offline) Services – a – Folkmoot');
    await agent.restart();
    await expectSoon(async () => expect(await page.title()).toBe('Services – a – Folkmoot'));
  });

  it('does not return to its old data from the token’s form', async () => {
    await agent.process.configure({ ...config, http_read_token: 'pässwörd€' });
    await agent.restart();
    await expectSeen(page, 'This agent needs a token');
    expect(await page.title()).toBe('Folkmoot');
    await agent.process.kill();
    await submit('x');
    await expectSeen(page, 'This agent needs a token', 'a proxy answered 502');
    expect(await textOf(page)).not.toContain('web');
    await agent.restart();
    await expectSeen(page, 'The agent did not accept this token.');
  });

  it('empties the field after each token, and accepts one with any letters', async () => {
    await submit('y');
    await expectSeen(page, 'The agent did not accept this token.');
    expect(await page.$eval('input', ({ value }) => value)).toBe('');
    await submit('pässwörd€');
    await expectSeen(page, 'Services 61');
  });
});
