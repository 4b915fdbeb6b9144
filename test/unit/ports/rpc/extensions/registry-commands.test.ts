/** What the commands of the registry say of lists that are not complete. */

import { expect, it, onTestFinished, vi } from 'vitest';

import { registryCommands } from '../../../../../src/ports/rpc/extensions/registry-commands.ts';
import type { ServiceRegistry } from '../../../../../src/registry/service-registry.ts';
import { FakeNode } from '../../../../support/fakes/fake-node.ts';

async function open() {
  const node = new FakeNode();
  const registry = (await node.open()) as ServiceRegistry;
  onTestFinished(() => registry.close());
  await registry.ready();
  node.setMember('b', 'alive');
  const commands = new Map(registryCommands(node, () => registry, ''));
  const ask = (name: 'folkmoot-history' | 'folkmoot-instances', body: object) =>
    (commands.get(name) as { ask(body: object): Promise<unknown> }).ask(body);
  return { node, registry, ask };
}

it('the history of a service says so if other services have pushed its changes out', async () => {
  const { node, registry, ask } = await open();
  node.offer('b', 'db');
  expect(await ask('folkmoot-history', { service: 'db' })).toMatchObject([{ status: 'passing' }]);
  for (let at = 0; registry.history.beginsAt === undefined; at += 1)
    node.offer('b', 'web', { mode: at % 2 === 0 ? 'serving' : 'maintenance' });
  expect(await ask('folkmoot-history', { service: 'db' })).toMatchObject([
    { at: registry.history.beginsAt, text: expect.stringContaining('Earlier changes are not') },
  ]);
});

it('the instances of a service say so if a caller avoids more than it could name', async () => {
  const { registry, ask } = await open();
  const callers = [{ node: 'c', reason: 'slow', since: 0, unlisted: 7 } as const];
  const avoided = [{ service: 'web', node: 'b', id: 'web', callers }];
  vi.spyOn(registry.callers, 'readOrNone').mockResolvedValue(avoided);
  expect(await ask('folkmoot-instances', { services: ['db'], avoided: true })).toMatchObject({
    avoided: [],
    unlisted: expect.stringContaining('7 more by c'),
  });
});
