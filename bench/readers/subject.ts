/** The measured process: a node with its registry and ports. It opens and calls a reader when it is asked by IPC. */

import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { createObserver } from 'folkmoot/observer';
import type { ClusterObserver } from 'folkmoot/observer';
import { createRegistry } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { filter, firstValueFrom } from 'rxjs';
import { watchStalls } from '../harness/usage.ts';
import { followers } from './followers.ts';
import { readers } from './readers.ts';
import type { Reader } from './readers.ts';
import { takeOrders } from '../../test/support/processes/take-orders.mjs';

/** The other members' instances, and the members that have left or failed. */
export interface Census {
  readonly instances: number;
  readonly gone: number;
}

const listen = '127.0.0.1:0';
const node = await createNode({ name: 'real', bind: listen, logger: false });
const registry = await createRegistry(node, { zone: 'a' });
let reader: Reader | undefined;
let observer: ClusterObserver | undefined;
let endStalls = (): number => 0;

const requests = {
  gossipPort: () => node.address.port,
  openPorts: async () => ({
    dns: (await serveDns(node, { listen })).address.port,
    http: (await serveConsulHttp(node, { listen })).address.port,
  }),
  serveRpc: async () => formatAddress((await serveRpc(node, { listen })).address),
  async observe(address: string) {
    observer = await createObserver({ address, logger: false });
    observer.registry.watch('web').subscribe();
  },
  async follow(name: string) {
    await followers[name]?.(registry, node);
  },
  has({ instances, gone }: Census) {
    const listed = (observer?.registry ?? registry).services.get('web')?.instances;
    if (listed !== instances + registry.registrations.size) return false;
    const members = [...(observer ?? node).members.values()];
    return members.filter(({ goneSince }) => goneSince !== undefined).length === gone;
  },
  beginStalls() {
    endStalls = watchStalls();
  },
  endStalls: () => endStalls(),
  async healthy(count: number) {
    await firstValueFrom(
      registry.services$.pipe(filter((all) => all.get('web')?.healthy === count)),
    );
  },
  open(name: string) {
    reader = readers[name]?.open(registry);
  },
  async call(times: number) {
    for (let count = 0; count < times; count += 1) {
      const result = reader?.call();
      if (result instanceof Promise) await result;
    }
  },
  async close() {
    await reader?.close?.();
    reader = undefined;
    // A client with slow start follows the service until it is collected.
    globalThis.gc?.();
  },
};

export type Requests = typeof requests;

takeOrders(requests);
