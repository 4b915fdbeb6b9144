/** The options of a registry on Consul that are refused before anything is sent. */

import { expect, it } from 'vitest';

import { connectConsul } from '../../../../src/backends/consul/connect-consul.ts';
import type { FolkmootNode } from '../../../../src/node/api.ts';

it.each<[what: string, node: unknown]>([
  ['a name', 'web-1'],
  ['a node outside of the pool', { local: { tags: new Map([['role', 'web']]) } }],
])('connectConsul refuses %s as the owner of its services', async (_what, node) => {
  const connecting = connectConsul({ node: node as FolkmootNode });
  await expect(connecting).rejects.toThrow('created with the option consul');
});
