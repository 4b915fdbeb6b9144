/** An operator's commands change both sides of a dual registry, or fail. */

import { expect, it } from 'vitest';

import { createNode, formatAddress } from '../../../src/index.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import { serveRpc } from '../../../src/ports/rpc/index.ts';
import { createRegistry, dualRegistry, partitionStatusOf } from '../../../src/registry/index.ts';
import { runFolkmootSubcommand } from '../../support/commands/run-subcommand.ts';
import { FakeServer } from '../../support/fakes/fake-backend.ts';
import { openOn } from '../../support/fakes/side-by-side.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const options = { bind: '127.0.0.1:0', logger: false, runtime: 'inline' } as const;

/** `owner` has the dual registry. `agent` runs on gossip only. Both own partitions of `log`. */
async function start(read: 'gossip' | 'store') {
  await using stack = new AsyncDisposableStack();
  const agent = stack.use(await createNode({ ...options, name: 'agent' }));
  const seeds = [formatAddress(agent.address)];
  const owner = stack.use(await createNode({ ...options, name: 'owner', seeds }));
  const server = new FakeServer();
  const gossip = await createRegistry(owner, { allowRemoteAdmin: true });
  const store = stack.use(await openOn(server, 'owner'));
  const dual = dualRegistry(
    read === 'gossip' ? { read: gossip, shadow: store } : { read: store, shadow: gossip },
  );
  const seen = await createRegistry(agent);
  for (const registry of [seen, dual]) {
    const calls = { acquire() {}, sync() {}, release() {} };
    await stack.use(registry.partitions('log', { count: 4 })).own({ ...calls, stored: false });
    await registry.register('log', { port: 80 });
  }
  await waitFor(() => partitionStatusOf(seen, 'log')?.servers.length === 2);
  const commandAt = async (node: typeof agent) => {
    const { address } = await serveRpc(node, { listen: '127.0.0.1:0' });
    const environment = { FOLKMOOT_RPC_ADDR: formatAddress(address) };
    return (line: string) => runFolkmootSubcommand(line.split(' '), environment);
  };
  const [run, runAtOwner] = [await commandAt(agent), await commandAt(owner)];
  const modes = () => [
    gossip.registrations.get('log')?.instance?.mode,
    server.entries.values().find(({ record }) => record.id === 'log')?.record.mode,
  ];
  return Object.assign(stack.move(), { server, run, runAtOwner, modes });
}

it.concurrent.for(['gossip', 'store'] as const)('changes both while it reads %s', async (read) => {
  await using dual = await start(read);
  const { run, runAtOwner, modes } = dual;
  for (const [command, line, mode] of [
    [run, 'maint -node=owner -service=log -enable', 'maintenance'],
    [run, 'maint -node=owner -service=log -disable', 'serving'],
    [run, 'maint -node=owner -enable', 'maintenance'],
    [run, 'maint -node=owner -disable', 'serving'],
    [runAtOwner, 'maint -service=log -enable', 'maintenance'],
    [runAtOwner, 'maint -service=log -disable', 'serving'],
    [runAtOwner, 'partitions -give-up=log', 'serving'],
  ] as const) {
    expect(await command(line), line).toMatchObject({ exitCode: 0 });
    expect(modes(), line).toEqual([mode, mode]);
  }
  // Only the change of the mode matters here, and not the hand-over.
  await run('partitions -drain=owner -wait=1ms');
  expect(modes()).toEqual(['draining', 'draining']);
  expect(await runAtOwner('partitions -undrain=owner')).toMatchObject({ exitCode: 0 });
  expect(modes()).toEqual(['serving', 'serving']);
});

it.concurrent.for([
  'maint -node=owner -service=log -enable',
  'maint -node=owner -enable',
  'partitions -drain=owner -wait=1ms',
])('%s fails while the store goes on offering the instance', async (line) => {
  await using dual = await start('gossip');
  const halfDone = (cause: string) => ({
    exitCode: 1,
    stderr: expect.stringMatching(`Only one side of its dual registry has changed. ${cause}`),
  });
  dual.server.refusesDeletions = true;
  dual.server.refuse = () => new FolkmootError('ERR_BACKEND', 'permission denied', {});
  expect(await dual.run(line)).toMatchObject(halfDone('.*permission denied'));
  dual.server.fail();
  expect(await dual.run(line)).toMatchObject(halfDone('The store does not answer'));
  expect(dual.modes()[1]).toBe('serving');
});

it.concurrent('succeeds if the store refuses the change, but deletes the instance', async () => {
  await using dual = await start('gossip');
  dual.server.refuse = () => new FolkmootError('ERR_BACKEND', 'no space', {});
  expect(await dual.run('maint -node=owner -service=log -enable')).toMatchObject({ exitCode: 0 });
  expect(dual.modes()).toEqual(['maintenance', undefined]);
});
