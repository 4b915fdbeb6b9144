/** The events that wait for a slow handler when an agent ends are handled after its next start. */
// @module-tag long

import { readFile, writeFile } from 'node:fs/promises';

import { expect, it } from 'vitest';

import { createNode, formatAddress } from '../../../src/index.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { makePlace } from '../../support/snapshot/snapshot-place.ts';

it.concurrent.each([
  ['a leave', 'SIGINT', false],
  ['a leave with -rejoin', 'SIGINT', true],
  ['a stop without a leave', 'SIGTERM', false],
] as const)('runs the waiting events, and no earlier one, after %s', async (_, signal, rejoins) => {
  await using place = await makePlace();
  await using seed = await createNode({
    name: 'seed',
    bind: '127.0.0.1:0',
    runtime: 'inline',
    logger: false,
  });
  const [out, go] = [`${place.path}.out`, `${place.path}.go`];
  const handled = async () =>
    (await readFile(out, 'utf8').catch(() => '')).split('\n').slice(0, -1);
  await using agent = await startFolkmootAgent({
    config: {
      snapshot_path: place.path,
      rejoin_after_leave: rejoins,
      start_join: [formatAddress(seed.address)],
      replay_on_join: true,
      event_handlers: [
        `user=echo $SERF_USER_EVENT >>${out}`,
        `user:slow=while [ -e ${out} ] && [ ! -e ${go} ]; do sleep 0.1; done`,
      ],
    },
  });
  for (const name of ['done', 'slow', 'third', 'fourth']) {
    await seed.emit(name, '', { coalesce: false });
    await agent.says(`user-event: ${name}`);
  }
  await waitFor(async () => (await handled()).includes('slow'));
  // Otherwise gossip would bring the next agent some events, in any order.
  await waitFor(async () => (await seed.stats()).eventQueue === 0);
  agent.signal(signal);
  await agent.exitCode();
  expect(await handled()).toEqual(['done', 'slow']);

  await writeFile(go, '');
  agent.start();
  await agent.says('Log data will now stream');
  await seed.emit('last', '', { coalesce: false });
  await waitFor(async () => (await handled()).includes('last'));
  expect(await handled()).toEqual(['done', 'slow', 'third', 'fourth', 'last']);
});
