/** A member in the arena of `stress/hostile.mjs`. It reports its view and its counters over IPC. */

import { createNode } from '../../dist/index.js';
import { takeOrders } from '../../test/support/processes/take-orders.mjs';

const [options, join] = process.argv.slice(2);
const node = await createNode({ ...JSON.parse(options), logger: false });
const failed = [];
node.member$.subscribe(({ kind, members }) => {
  if (kind === 'member-failed') failed.push(...members.map(({ name }) => name));
});
if (join) await node.join([join]);

const orders = {
  address: () => `${node.address.ip}:${node.address.port}`,
  async look() {
    const alive = [...node.members.values()].filter(({ status }) => status === 'alive');
    const { drops, wireDrops, ...stats } = await node.stats();
    const names = alive.map(({ name }) => name);
    return { alive: names, failed, drops, wireDrops, stats, state: node.state };
  },
  join: (address) => node.join([address]),
};

takeOrders(orders);
