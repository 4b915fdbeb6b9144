/** The package works without the functions that Node.js 21 and the early releases of 22 lack. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { createRegistry } from 'folkmoot/registry';
import { afterAll, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../node/embedded.ts';

const folder = folderUntil(afterAll);
const beside = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

function start(program: string, ...args: string[]): Child {
  return new Child({
    command: process.execPath,
    args: ['--require', beside('early-node.cjs'), beside(program), ...args],
    env: { NO_COLOR: '', TERM: 'xterm' },
  });
}

it('a program serves a server, and a later Node.js lists it', async () => {
  await using later = await embed('later');
  const registry = await createRegistry(later);
  const options = { name: 'early', bind: '127.0.0.1:0', seeds: [at(later)], logger: false };
  await using child = start('../serving/worker-program.mjs', JSON.stringify({ options }));
  await waitFor(() => child.hasEnded || registry.resolve('web').length === 1);
  expect(child.hasEnded, child.text()).toBe(false);
});

it('the agent reads its configuration file', async () => {
  const file = join(folder, 'agent.json');
  writeFileSync(file, '{ "node_name": "from-the-file" }');
  const flags = ['-bind=127.0.0.1:0', '-rpc-addr=127.0.0.1:0', `-config-file=${file}`];
  await using child = start('../../../dist/agent/main.js', 'agent', ...flags);
  await waitFor(() => child.hasEnded || child.text().includes('Node name'));
  expect(child.text()).toContain('from-the-file');
});

it('the command prints to a terminal without colours', async () => {
  await using child = start('../../../dist/agent/main.js', 'start', '--bind=127.0.0.1:0');
  await waitFor(() => child.hasEnded || / member |styleText/.test(child.text()));
  expect(child.text()).toContain(' member ');
  expect(child.text()).not.toContain('styleText');
});
