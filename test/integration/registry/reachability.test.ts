/** `registry.reachability` between real nodes. */

import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { at, embed } from '../../support/nodes/embedded.ts';

it('a member is silent only while it counts as alive and does not answer', async () => {
  // Without tethers and with rare probes, nothing else notices that the member has stopped.
  const options = {
    profile: { probeIntervalMs: 600_000, probeTimeoutMs: 1_000 },
    limits: { tethers: false },
  };
  await using caller = await embed('caller', options);
  await using server = await embed('server', options);
  await caller.join([at(server)]);
  const { reachability } = await createRegistry(caller);
  if (reachability === undefined) throw new Error('a registry on gossip has no reachability');
  expect(reachability.quietMs).toBe(300);
  for (const name of ['server', 'caller', 'unknown'])
    expect(await reachability.isSilent(name)).toBe(false);

  await server.shutdown();
  await expect.poll(() => reachability.isSilent('server'), { timeout: 20_000 }).toBe(true);
  expect(caller.members.get('server')?.status).toBe('alive');

  const pending = reachability.isSilent('server');
  await caller.shutdown();
  expect(await pending).toBe(false);
  expect(await reachability.isSilent('server')).toBe(false);
});
