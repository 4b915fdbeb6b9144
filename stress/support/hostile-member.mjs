/** A member in the arena of `stress/hostile.mjs`. It reports its view and its counters over IPC. */

import { createNode } from '../../dist/index.js';

const [options, join] = process.argv.slice(2);
const node = await createNode({ ...JSON.parse(options), logger: false });
const failed = [];
node.member$.subscribe(({ kind, members }) => {
  if (kind === 'member-failed') failed.push(...members.map(({ name }) => name));
});
if (join) await node.join([join]);

const orders = {
  async look() {
    const alive = [...node.members.values()].filter(({ status }) => status === 'alive');
    const { drops, wireDrops, ...stats } = await node.stats();
    const names = alive.map(({ name }) => name);
    return { alive: names, failed, drops, wireDrops, stats, state: node.state };
  },
  join: (address) => node.join([address]),
};

process.on('message', async ({ id, order, value }) => {
  try {
    process.send({ id, value: await orders[order](value) });
  } catch (error) {
    process.send({ id, error: String(error) });
  }
});
process.on('disconnect', () => process.exit(0));
process.send({ id: 0, value: `${node.address.ip}:${node.address.port}` });
