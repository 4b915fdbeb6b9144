/** The registry on gossip fulfils the same contract as the other backends. */

import { createNode } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

import { freePort } from '../support/machine/ports.ts';
import { describeRegistry } from '../support/contracts/registry-contract.ts';
import type { RegistryFixture } from '../support/contracts/registry-contract.ts';

describeRegistry({ title: 'gossip', start: startFixture, hasServer: false });

async function startFixture(): Promise<RegistryFixture> {
  const nodes: FolkmootNode[] = [];
  const addresses = (): readonly string[] => {
    return nodes.slice(0, 1).map(({ address: { ip, port } }) => `${ip}:${port}`);
  };
  const optionsOf = async (name: string) => {
    return { name, bind: `127.0.0.1:${await freePort('127.0.0.1')}`, profile: 'local' as const };
  };
  return {
    open: async (name, options) => {
      const node = await createNode({ ...(await optionsOf(name)), logger: false });
      const registry = await createRegistry(node, options);
      if (nodes.length > 0) await node.join(addresses());
      nodes.push(node);
      return registry;
    },
    processSetting: async (name) => ({
      module: 'folkmoot/registry',
      open: 'createRegistry',
      options: await optionsOf(name),
      join: addresses(),
    }),
    [Symbol.asyncDispose]: async () => {
      await Promise.all(nodes.map((node) => node[Symbol.asyncDispose]()));
    },
  };
}
