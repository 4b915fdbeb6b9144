/** The measured process: a node with its registry and ports. It opens and calls a reader when it is asked by IPC. */

import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { createRegistry } from 'folkmoot/registry';
import { filter, firstValueFrom } from 'rxjs';
import { readers } from './readers.ts';
import type { Reader } from './readers.ts';

const listen = '127.0.0.1:0';
const node = await createNode({ name: 'real', bind: listen, logger: false });
const registry = await createRegistry(node, { zone: 'a' });
const dns = await serveDns(node, { listen });
const http = await serveConsulHttp(node, { listen });
let reader: Reader | undefined;

const requests = {
  addresses: () => ({
    gossip: formatAddress(node.address),
    dns: dns.address.port,
    http: http.address.port,
  }),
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

process.on('message', ([name, argument]: [keyof Requests, never]) => {
  void Promise.resolve(requests[name](argument)).then((value) => process.send?.({ value }));
});
