/** Serf's agents and the last release pass the callers' query on, log nothing for it, and run no handler. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { lastRelease } from '../support/machine/releases.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';
import type { Child } from '../support/processes/child.ts';
import { waitFor } from '../support/results/wait-for.ts';

interface Agent extends AsyncDisposable {
  readonly address: string;
  readonly child: Child;
}

/** `start` gets the flags for an agent that logs everything, and has a handler for every query. */
async function expectSilent(start: (flags: readonly string[]) => Promise<Agent>): Promise<void> {
  await using folder = temporaryFolder();
  const file = join(folder.path, 'handled');
  const handler = `-event-handler=query=echo $SERF_QUERY_NAME >> ${file}; echo done`;
  await using agent = await start(['-log-level=debug', handler]);
  await using node = await createNode({ name: 'viewer', bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  await node.join([agent.address]);
  const before = agent.child.lines.length;
  const { queryTime } = await node.stats();
  expect(await registry.avoided()).toEqual([]);
  expect((await node.stats()).queryTime).toBe(queryTime + 1);

  // A later query of a user shows that the agent does log queries, and that its handler works.
  const { responses } = await node.query('marker', '', { nodes: ['other'] }).summary;
  expect(responses).toEqual(['other']);
  expect(await readFile(file, 'utf8')).toBe('marker\n');
  await waitFor(() => agent.child.text(before).includes('marker'));
  // At the level `debug`, Serf names the type of every message that it receives.
  const expected = /marker|join|script output|\[DEBUG\] (?:serf: message\w+Type|memberlist):/i;
  expect(agent.child.lines.slice(before).filter((line) => !expected.test(line))).toEqual([]);
}

describeWithPeers('the callers’ query', (peer) => {
  it('leaves no trace in the log or in a handler', () =>
    expectSilent((flags) => startGoAgent({ peer, name: 'other', flags })));
});

const release = lastRelease();

it.skipIf(!release.isReady)(
  'the callers’ query leaves no trace on the last release',
  { tags: 'long' },
  () => {
    const script = join(release.root, 'dist/agent/main.js');
    return expectSilent((flags) => startFolkmootAgent({ name: 'other', script, flags }));
  },
);
