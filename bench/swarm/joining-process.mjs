/** A program that joins a cluster, and prints the number of instances once its registry is ready. */

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const seeds = process.argv.slice(2);
const node = await createNode({ name: 'joiner', bind: '127.0.0.1:0', seeds, logger: false });
const registry = await createRegistry(node);
// Clients watch the services that they call.
registry.watch('web').subscribe();
await registry.ready();
console.log([...registry.services.values()].reduce((sum, { instances }) => sum + instances, 0));
