/** examples/replicated-log.mjs for simulated servers. */

import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';

import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';

interface Store {
  read(offset: number): readonly { readonly id: string }[];
}

const load = (file: string): Promise<unknown> =>
  import(new URL(`../../../examples/replicated-log/${file}`, import.meta.url).href);
const { Store } = (await load('store.mjs')) as { Store: new () => Store };
const { Replication } = (await load('replication.mjs')) as {
  Replication: new (store: Store) => { addPeer(peer: object, signal: AbortSignal): void };
};
const { handlerOf } = (await load('http.mjs')) as {
  handlerOf(this: void, parts: object): RequestListener;
};

/** Puts the parts together as examples/replicated-log.mjs does. */
export async function startReplicatedLog(node: FolkmootNode): Promise<Store> {
  const registry = await createRegistry(node);
  const store = new Store();
  const replication = new Replication(store);
  registry.follow('log', (peer, signal) => replication.addPeer(peer, signal), { healthy: true });
  await registry.serve('log', createServer(handlerOf({ registry, store, replication })).listen(80));
  return store;
}
