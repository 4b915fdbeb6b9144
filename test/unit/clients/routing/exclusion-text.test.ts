/** `ERR_NO_INSTANCE` says whether the client's zone or tag is the cause. */

import { once } from 'node:events';
import { get } from 'node:http';

import { expect, it, onTestFinished } from 'vitest';

import { RegistryAgent } from '../../../../src/clients/http/index.ts';
import { FakeNode, turn } from '../../../support/fakes/fake-node.ts';

const checks = 'See whether it is registered and its checks pass';

it.each([
  ['us', 'log', `2 healthy instances are excluded by the zone us. ${checks}`],
  [undefined, 'v3.log', '2 healthy instances are excluded by the tag v3.'],
  ['eu', 'v2.log', '2 healthy instances are excluded by the zone eu and the tag v2.'],
  ['us', 'stable.log', '2 healthy instances are excluded by the zone us.'],
  ['us', 'db', `known. ${checks}`],
  ['us', 'none', `known. ${checks}`],
])('in the zone %s, a request for %s fails with: %s', async (zone, name, text) => {
  const node = new FakeNode();
  await using registry = await node.open();
  for (const member of ['a', 'b']) node.setMember(member, 'alive');
  node.offer('a', 'log', { port: 80, zone: 'eu', tags: ['stable', 'v1'] });
  node.offer('b', 'log', { port: 80, zone: 'asia', tags: ['stable', 'v2'] });
  node.offer('a', 'db', { port: 80, zone: 'eu', mode: 'maintenance' });
  await turn();
  const agent = new RegistryAgent(registry, zone === undefined ? {} : { zone });
  onTestFinished(() => agent.destroy());
  const [error] = await once(get(`http://${name}.service.folkmoot/`, { agent }), 'error');
  expect(error).toMatchObject({ code: 'ERR_NO_INSTANCE', message: expect.stringContaining(text) });
});

it('does not call an instance healthy if the client accepts any', async () => {
  const node = new FakeNode();
  await using registry = await node.open();
  node.setMember('a', 'alive');
  node.offer('a', 'db', { port: 80, zone: 'eu', mode: 'maintenance' });
  await turn();
  const agent = new RegistryAgent(registry, { zone: 'us', healthy: false });
  onTestFinished(() => agent.destroy());
  const [error] = await once(get('http://db.service.folkmoot/', { agent }), 'error');
  expect(String(error)).toContain('1 instance is excluded by the zone us');
});
