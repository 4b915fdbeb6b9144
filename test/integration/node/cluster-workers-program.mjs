/** Forks two workers, one after the other, and prints how the start of each one's node ends. */

import cluster from 'node:cluster';
import { once } from 'node:events';

if (cluster.isPrimary) {
  for (let count = 0; count < 2; count += 1)
    console.log(...(await once(cluster.fork(), 'message')).slice(0, 1));
  // A worker ends with its primary.
  process.exit();
}
const { createNode } = await import('folkmoot');
process.send(
  await createNode({ bind: process.argv[2], logger: false }).then(
    () => 'started',
    ({ code, details, message }) => `${code} ${details.reason} ${message}`,
  ),
);
