/** The programs of docs/guides, pasted into files and run as each guide says. The cloud recipe has its own test. */
// @module-tag long

import { execSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { blockWith } from '../../support/results/page-lines.ts';
import { freePort } from '../../support/machine/ports.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { size } from '../../support/runner/night.ts';
import { compiled } from './compiled.ts';
import { root } from './packaged-agent.ts';

// Inside the repository, a program finds the package by its name, as it would after an install.
const folder = join(root, '.cache', 'guides');
mkdirSync(folder, { recursive: true });
afterAll(() => removeFolder(folder));

const key = Buffer.alloc(32, 7).toString('base64');
const deadlineMs = 60_000;

describe.concurrent('the guide', () => {
  it('GETTING-STARTED forms a cluster of three, which sees a member leave and one crash', async () => {
    const [member = '', additions = ''] = blocksOf('GETTING-STARTED');
    const seeds = [await freeAddress(), await freeAddress(), await freeAddress()] as const;
    const start = (code: string, index: 0 | 1 | 2): Child =>
      paste(
        code,
        { NAME: `web-${index + 1}`, BIND: seeds[index], FOLKMOOT_ENCRYPT_KEY: key },
        ...seeds,
      );
    await using first = start(member + additions, 0);
    await expectLine(first, 'hello from web-1');
    expect(first.lines).toContain('ready, members: web-1');
    await using second = start(member, 1);
    await using third = start(member + additions, 2);
    await expectLine(first, 'web-2 is alive');
    await expectLine(first, 'web-3 has the role web');
    await expectLine(first, 'hello from web-3');
    third.signal('SIGINT');
    await expectLine(first, 'web-3 is left');
    await second.kill();
    await expectLine(first, 'web-2 is failed');
    expect(first.text()).not.toContain('undefined');
  });

  it('SERVICES calls both instances, then the remaining one, then none', async () => {
    const [prices = '', shop = ''] = blocksOf('SERVICES');
    const seeds = [await freeAddress(), await freeAddress()] as const;
    await using first = paste(prices, { NAME: 'prices-1', BIND: seeds[0] }, ...seeds);
    await using second = paste(prices, { NAME: 'prices-2', BIND: seeds[1] }, ...seeds);
    await using client = paste(shop, { NAME: 'shop', BIND: await freeAddress() }, ...seeds);
    await expectLine(client, 'prices-1: tea costs 3 euros');
    await expectLine(client, 'prices-2: tea costs 3 euros');
    await interrupt(first);
    await expectLine(client, 'prices-2: tea costs 3 euros', client.lines.length);
    await interrupt(second);
    await expectLine(client, 'request failed: ERR_NO_INSTANCE', client.lines.length);
  });

  it.each(['SERVICES', 'REPLICATED-LOG', 'MOVING'])(
    '%s joins the encrypted cluster of GETTING-STARTED',
    async (guide) => {
      const [[member = ''], [server = '']] = [blocksOf('GETTING-STARTED'), blocksOf(guide)];
      const seed = await freeAddress();
      const shared = { FOLKMOOT_ENCRYPT_KEY: key, PORT: `${await freePort('0.0.0.0')}` };
      await using first = paste(member, { ...shared, NAME: 'web-1', BIND: seed });
      await expectLine(first, 'ready, members: web-1');
      await using _ = paste(server, { ...shared, NAME: 'next', BIND: await freeAddress() }, seed);
      await expectLine(first, 'next is alive');
    },
  );

  it('SERVICES takes an embedded service out with its commands, and puts it back', async () => {
    const [prices = '', shop = '', ...others] = blocksOf('SERVICES');
    const port = others.find((block) => block.includes('serveRpc'));
    const commands = blocksOf('SERVICES', 'sh').join('');
    const atOwnPort = /(?<=^npx folkmoot )maint -(?!.*-node).*/gm;
    const [enable = '', disable = ''] = commands.match(atOwnPort) ?? [];
    const [seed, RPC] = [await freeAddress(), await freeAddress()];
    const run = (line: string): string =>
      execSync(`"${process.execPath}" "${root}/dist/agent/main.js" ${line}`, {
        env: { FOLKMOOT_RPC_ADDR: RPC },
        encoding: 'utf8',
      });
    const code = `${prices}${port}console.log('up');`;
    await using server = paste(code, { NAME: 'prices-1', BIND: seed, RPC }, seed);
    await using client = paste(shop, { NAME: 'shop', BIND: await freeAddress() }, seed);
    await expectLine(server, 'up');
    await expectLine(client, 'prices-1: tea costs 3 euros');
    expect(run(enable)).toBe("Maintenance is on for 'prices'.\n");
    await expectLine(client, 'request failed: ERR_NO_INSTANCE', client.lines.length);
    const refused = client.lines.length;
    run(disable);
    await expectLine(client, 'prices-1: tea costs 3 euros', refused);
  });

  it('REPLICATED-LOG copies a record to a peer, and back after a crash', async () => {
    const [log = ''] = blocksOf('REPLICATED-LOG');
    const a = { NAME: 'a', BIND: await freeAddress(), PORT: `${await freePort('0.0.0.0')}` };
    const b = { NAME: 'b', BIND: await freeAddress(), PORT: `${await freePort('0.0.0.0')}` };
    await using first = paste(log, a, a.BIND, b.BIND);
    await using second = paste(log, b, a.BIND, b.BIND);
    await expectLine(first, 'copying from b');
    await expectLine(second, 'copying from a');
    const written = await fetch(`http://127.0.0.1:${a.PORT}/records`, {
      method: 'POST',
      body: 'hello',
    });
    const records = `${JSON.stringify([await written.json()])}\n`;
    await expectBody(b.PORT, '/records', records);
    const url = `http://127.0.0.1:${a.PORT}/records`;
    const altered = await fetch(url, { method: 'POST', body: Buffer.from('é', 'latin1') });
    expect(altered.status).toBe(400);
    const readOn = `${url}?from=${(await fetch(url)).headers.get('cursor')}`;
    expect(await (await fetch(readOn)).json()).toEqual([]);
    await first.kill();
    await using again = paste(log, a, a.BIND, b.BIND);
    await expectLine(again, 'copying from b');
    await expectBody(a.PORT, '/records', records);
    expect((await fetch(readOn)).status).toBe(400);
  });

  it('KUBERNETES becomes ready, and exits on SIGTERM', async () => {
    const [server = ''] = blocksOf('KUBERNETES');
    const PORT = `${await freePort('0.0.0.0')}`;
    await using pod = paste(server, { BIND: await freeAddress(), PORT, FOLKMOOT_ENCRYPT_KEY: key });
    await expectBody(PORT, '/ready', 'ready');
    await interrupt(pod, 'SIGTERM');
  });

  it('RUNNING-AGENTS resolves at one agent what the other offers, and stops both', async () => {
    const blocks = blocksOf('RUNNING-AGENTS', 'sh');
    let script = `${blocks[0]}${blocks.find((block) => block.startsWith('folkmoot leave'))}wait`;
    for (const address of new Set(script.match(/127\.0\.0\.1:\d+/g))) {
      script = script.replaceAll(address, await freeAddress());
    }
    const bin = makeFolder(folder);
    const command = `#!/bin/sh\nexec "${process.execPath}" "${root}/dist/agent/main.js" "$@"\n`;
    writeFileSync(join(bin, 'folkmoot'), command, { mode: 0o755 });
    const setUp = `trap 'kill -9 $(jobs -p) 2>/dev/null || true' EXIT; cd "${bin}"; PATH="${bin}:$PATH"`;
    const shell = new Child({ command: 'bash', args: ['-ec', `${setUp}\n${script}`] });
    try {
      await expectLine(shell, 'Ready.');
      await expectLine(shell, '127.0.0.1:8080');
      await waitFor(() => shell.hasEnded, { describe: 'both agents leave and exit', deadlineMs });
    } finally {
      shell.signal('SIGTERM'); // Unlike SIGKILL, this lets the shell end its agents.
    }
    expect(shell.process.exitCode, shell.text()).toBe(0);
    expect(shell.text()).toMatch(/^web-1 .* alive/m);
    expect(shell.text()).toMatch(/^proxy-1 .* alive/m);
  });

  it('MOVING offers its service on gossip', async () => {
    const [orders = ''] = blocksOf('MOVING');
    await using program = paste(orders, {
      NAME: 'new',
      BIND: await freeAddress(),
      CONSUL_URL: '',
      ETCD_URL: '',
    });
    await expectLine(program, 'orders runs on: new');
    await interrupt(program);
  });

  it('TESTING-YOUR-SERVERS has tests that pass, and that find the bug which it suggests', async () => {
    const [first = '', kept = ''] = blocksOf('TESTING-YOUR-SERVERS');
    // Shrinking a failure takes seconds, and the kept test replays its result.
    const tests = `${first}${kept}fc.configureGlobal({ seed: 1, endOnFailure: true });`;
    await using correct = paste(tests, {});
    await using broken = paste(tests.replace('peers.delete(member.name)', '{}'), {});
    await Promise.all([correct.ended, broken.ended]);
    expect(correct.text()).toMatch(/ pass 3$/m);
    expect(broken.text()).toMatch(/ fail 3$/m);
    expect(broken.text()).toContain('Counterexample: [3 servers; ');
  });

  it(
    'TESTING-YOUR-SERVERS has a test of two roles that passes with the right server',
    { tags: 'long', timeout: 300_000 },
    async () => {
      const numRuns = size({ ci: 'numRuns: 10', night: 'numRuns: 100' });
      const output = await testTwoRoles((code) => code.replace('numRuns: 100', numRuns));
      expect(output).toMatch(/ pass 1$/m);
    },
  );

  it.each(size({ ci: [1], night: [1, 2, 3] }))(
    'TESTING-YOUR-SERVERS finds a server that confirms before it copies (seed %i)',
    async (seed) => {
      const confirmFirst = (code: string): string =>
        code.replace(/^(.*\n)( +response\.end\(\);\n)/m, '$2$1');
      const output = await testTwoRoles(confirmFirst, seed);
      expect(output).toContain('a confirmed record has no second copy');
      expect(Number(/failed after (\d+) tests/.exec(output)?.[1])).toBeLessThanOrEqual(100);
    },
  );

  it('TESTING-YOUR-SERVERS shows lines of the real timeline of that bug', async () => {
    const page = 'guides/TESTING-YOUR-SERVERS.md';
    const withTimeline = (code: string): string =>
      code
        .replace(/^(.*\n)( +response\.end\(\);\n)/m, '$2$1')
        .replace(', type Schedule }', ' }')
        .replace(/^import \{ schedules .*\n/m, '')
        .replace(/^test\([^]*/m, blockWith(page, 'printTimeline'));
    const output = await testTwoRoles(withTimeline);
    expect(output).toContain(blockWith(page, '== log-2 is cut off'));
    expect(output).toContain('a confirmed record has no second copy');
  });

  it('TESTING-YOUR-SERVERS fails if the servers refuse every write', async () => {
    const output = await testTwoRoles((code) =>
      code.replace('response.end()', 'response.writeHead(503).end()'),
    );
    expect(output).toContain('no write succeeded');
    expect(output).toMatch(/ fail 1$/m);
  });

  it('TROUBLESHOOTING pings a member, or names the likely cause of a failed join', async () => {
    const [probe = ''] = blocksOf('TROUBLESHOOTING');
    const [member = ''] = blocksOf('GETTING-STARTED');
    const seed = await freeAddress();
    await using cluster = paste(member, { NAME: 'web-1', BIND: seed, FOLKMOOT_ENCRYPT_KEY: key });
    await expectLine(cluster, 'ready, members: web-1');
    await using withKey = paste(
      probe,
      { BIND: await freeAddress(), FOLKMOOT_ENCRYPT_KEY: key },
      seed,
    );
    await using withoutKey = paste(probe, { BIND: await freeAddress() }, seed);
    await Promise.all([withKey.ended, withoutKey.ended]);
    expect(withKey.text()).toMatch(/^web-1: UDP \S+, TCP \S+$/m);
    expect(withoutKey.text()).toContain('different keys or labels');
  });
});

function blocksOf(guide: string, language = 'js'): readonly string[] {
  const page = readFileSync(join(root, 'docs/guides', `${guide}.md`), 'utf8');
  const blocks = page.matchAll(/^```(?<name>\w+)\n(?<code>.*?)^```$/gms);
  return [...blocks].flatMap(({ groups }) =>
    groups?.['name'] === language ? [groups['code'] ?? ''] : [],
  );
}

/** Type-checks and runs the guide's test of a writer and three log servers, and returns what it prints. */
async function testTwoRoles(change: (code: string) => string, seed = 1): Promise<string> {
  const [example = ''] = blocksOf('TESTING-YOUR-SERVERS', 'ts');
  const settings = `fc.configureGlobal({ seed: ${seed}, endOnFailure: true });\nfc.installGlobalPlugin(fc.defaultReporter({ includeErrorInReport: true }));\n`;
  const { errors, javaScript } = await compiled(settings + change(example));
  expect(errors).toBe('');
  await using run = paste(javaScript, {});
  await run.ended;
  return run.text();
}

async function freeAddress(): Promise<string> {
  return `127.0.0.1:${await freePort('127.0.0.1')}`;
}

function paste(code: string, env: Record<string, string>, ...args: readonly string[]): Child {
  const file = join(makeFolder(folder), 'main.mjs');
  writeFileSync(file, code);
  return new Child({ command: process.execPath, args: [file, ...args], env });
}

async function interrupt(child: Child, signal: NodeJS.Signals = 'SIGINT'): Promise<void> {
  child.signal(signal);
  await child.ended;
  expect(child.process.exitCode, child.text()).toBe(0);
}

async function expectLine(child: Child, line: string, since = 0): Promise<void> {
  const isPrinted = (): boolean => {
    if (child.lines.includes(line, since)) return true;
    if (child.hasEnded) throw new Error(child.text());
    return false;
  };
  await waitFor(isPrinted, { describe: `it prints "${line}"`, deadlineMs });
}

async function expectBody(port: string, path: string, body: string): Promise<void> {
  const isAnswered = async (): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`).catch(() => undefined);
    return (await response?.text()) === body;
  };
  await waitFor(isAnswered, { describe: `${path} answers ${body}`, deadlineMs });
}
