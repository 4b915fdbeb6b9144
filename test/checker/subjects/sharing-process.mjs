/** One of the processes that share a node. It loads the library, and then does what its parent asks. */

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

import { followView, ownerOf } from '../program.mjs';
import { takeOrders } from '../../support/processes/take-orders.mjs';

let node;
let owner;

const commands = {
  async start(options) {
    node = await createNode(options);
    const registry = await createRegistry(node);
    await registry.ready();
    owner = ownerOf(registry);
    followView(registry, (view) => process.send({ view }));
  },
  call: (call) => owner(call),
  stop: () => node.stop(),
};

takeOrders(commands);
