/** The readers that run inside the measured process, by the name of their row. */

import { once } from 'node:events';
import { get } from 'node:http';
import { promisify } from 'node:util';
import { Client, credentials } from '@grpc/grpc-js';
import { request } from 'undici';
import { registerResolver } from 'folkmoot/grpc';
import type { ResolverOptions } from 'folkmoot/grpc';
import { RegistryAgent } from 'folkmoot/http';
import { createSocket } from 'folkmoot/net';
import type { Registry, ResolveOptions } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import type { RegistryDispatcherOptions } from 'folkmoot/undici';

export interface Reader {
  call(): unknown;
  close?(): unknown;
}

type Open = (registry: Registry) => Reader;
type Readers = Readonly<Record<string, Open>>;

const url = 'http://web.service.folkmoot/';
const byKey = { rendezvousKey: () => String(Math.random()) };

const lookUps: Readonly<Record<string, ResolveOptions>> = {
  '': {},
  ' with `tag`, `zone` and `minHealthy`': { tag: 'v2', zone: 'a', minHealthy: 3 },
  ', `round-robin`': { strategy: 'round-robin' },
  ', `weighted`': { strategy: 'weighted' },
  ', `zone-first`': { strategy: 'zone-first' },
  ' with `near`': { near: true },
  ' with `key`': { key: 'customer-4711' },
};

const passive: Readers = {
  'no reader': () => ({ call: () => undefined }),
  '`watch`': (registry) => {
    const subscription = registry.watch('web').subscribe();
    return { call: () => undefined, close: () => subscription.unsubscribe() };
  },
};

const httpClients: Readers = {
  undici: undici({}),
  'undici, `round-robin`': undici({ strategy: 'round-robin' }),
  'undici with `near`': undici({ near: true }),
  'undici with `preferZone`': undici({ preferZone: 'a' }),
  'undici with `slowStart` and `outlierDetection`': undici({
    slowStart: true,
    outlierDetection: true,
  }),
  'undici with `rendezvousKey`': undici(byKey),
  '`node:http`': (registry) => {
    // The connections stay open during a deploy and a loss, as those of undici and gRPC do.
    const agent = new RegistryAgent(registry, { keepAlive: true, timeout: 120_000 });
    return {
      call: async () => once((await once(get(url, { agent }), 'response'))[0].resume(), 'end'),
      close: () => agent.destroy(),
    };
  },
  'a socket': (registry) => ({
    call: async () => {
      const socket = createSocket(registry, 'web').connect();
      await once(socket, 'connect');
      socket.destroy();
    },
  }),
};

const byKind: Readonly<Record<string, Readers>> = {
  passive,
  lookUp: { ...lookUpsBy('pick'), ...lookUpsBy('resolve') },
  http: httpClients,
  grpc: { 'gRPC, `pick_first`': grpc({ loadBalancer: 'pick_first' }), gRPC: grpc({}) },
};

export const readers = Object.fromEntries(
  Object.entries(byKind).flatMap(([kind, some]) =>
    Object.entries(some).map(([name, open]) => [name, { kind, open }]),
  ),
);

function lookUpsBy(method: 'pick' | 'resolve'): Record<string, Open> {
  const rows = Object.entries(lookUps).map(([label, options]): [string, Open] => [
    `\`${method}\`${label}`,
    (registry) => ({ call: () => registry[method]('web', options) }),
  ]);
  return Object.fromEntries(rows);
}

function undici(options: RegistryDispatcherOptions): Open {
  return (registry) => {
    const dispatcher = registryDispatcher(registry, options);
    return {
      call: async () => (await request(url, { dispatcher })).body.dump(),
      close: () => dispatcher.destroy(),
    };
  };
}

function grpc(options: ResolverOptions): Open {
  return (registry) => {
    registerResolver(registry, options);
    const client = new Client('folkmoot:///web', credentials.createInsecure(), {
      'grpc.enable_http_proxy': 0,
    });
    const same = (bytes: Buffer): Buffer => bytes;
    return {
      call: promisify((done: (error: unknown) => void) => {
        client.makeUnaryRequest('/web/Get', same, same, Buffer.alloc(0), done);
      }),
      close: () => client.close(),
    };
  };
}
