/** The command keeps its compiled code between runs, and works the same without it. */

import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { startOurAgent } from '../../support/our-agent.ts';
import { waitFor } from '../../support/wait-for.ts';

const program = fileURLToPath(new URL('../../../dist/agent/main.js', import.meta.url));
let home = '';
const cached = (name: string): string => join(home, 'folkmoot', `${name}.cjs.v8`);

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'folkmoot-code-'));
});

afterEach(() => rmSync(home, { recursive: true }));

function expectKey(more: Readonly<Record<string, string>> = {}): void {
  const env = { XDG_CACHE_HOME: home, ...more };
  expect(execFileSync(process.execPath, [program, 'keygen'], { env, encoding: 'utf8' })).toMatch(
    /^\S{43}=\n$/,
  );
}

it('writes the code once, and again after it was damaged', () => {
  expectKey();
  const { mtimeMs } = statSync(cached('command'));
  expectKey();
  expect(statSync(cached('command')).mtimeMs).toBe(mtimeMs);
  truncateSync(cached('command'), 100);
  expectKey();
  expect(statSync(cached('command')).size).toBeGreaterThan(100);
});

it('runs with the cache turned off, and with one that cannot be written', () => {
  expectKey({ NODE_DISABLE_COMPILE_CACHE: '1' });
  expect(readdirSync(home)).toEqual([]);
  writeFileSync(join(home, 'folkmoot'), '');
  expectKey();
});

it('keeps the code of a running agent’s thread, from which the next agent runs', async () => {
  const environment = { XDG_CACHE_HOME: home, NODE_COMPILE_CACHE: '' };
  await using first = await startOurAgent({ name: 'first', environment });
  await waitFor(() => existsSync(cached('thread')));
  await using next = await startOurAgent({
    name: 'next',
    environment,
    flags: [`-join=${first.address}`],
  });
  expect(await next.rpc((client) => client.members())).toHaveLength(2);
});
