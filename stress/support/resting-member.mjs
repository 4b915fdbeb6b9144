/** A member that offers one service and does nothing else. It reports its numbers over IPC. */

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { takeOrders } from '../../test/support/processes/take-orders.mjs';

const [name, profile, ...seeds] = process.argv.slice(2);
const tags = { role: 'web', dc: 'east' };
const node = await createNode({ name, profile, tags, bind: '127.0.0.1:0', logger: false });
const registry = await createRegistry(node);
await registry.register('web', { port: 80 });
if (seeds.length > 0) await node.join(seeds);

takeOrders({
  async numbers() {
    const { bytesSent } = await node.stats();
    const instances = registry.resolve('web').length;
    return { address: formatAddress(node.address), bytesSent, instances };
  },
});
