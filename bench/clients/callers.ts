/** The clients that are compared: a library's own balancing, and Folkmoot's. */

import { Client, credentials } from '@grpc/grpc-js';
import { registerResolver } from 'folkmoot/grpc';
import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { BalancedPool } from 'undici';
import type { Kind } from '../harness/scenario.ts';
import { readMethod } from './instances.ts';

export const timeoutMs = 1_000;
export const hedgingDelayMs = 25;

export interface Caller extends AsyncDisposable {
  /** Resolves with whether a good answer came in time. */
  call(): Promise<boolean>;
}

export function httpCaller(kind: Kind, registry: Registry): Caller {
  const hedging = kind === 'hedged' && { hedgingDelayMs };
  const dispatcher =
    kind === 'plain'
      ? new BalancedPool(addressesOf(registry, 'http').map((address) => `http://${address}`))
      : registryDispatcher(registry, { outlierDetection: true, hedging });
  const request = { origin: 'http://http.service.folkmoot', path: '/', method: 'GET' };
  return {
    call: async () => {
      try {
        const signal = AbortSignal.timeout(timeoutMs);
        const { statusCode, body } = await dispatcher.request({ ...request, signal });
        await body.dump();
        return statusCode === 200;
      } catch {
        return false;
      }
    },
    [Symbol.asyncDispose]: () => dispatcher.destroy(),
  };
}

export function grpcCaller(kind: Kind, registry: Registry): Caller {
  registerResolver(registry, { outlierDetection: true });
  const hedgingPolicy = { maxAttempts: 2, hedgingDelay: `${hedgingDelayMs / 1_000}s` };
  const config = {
    loadBalancingConfig: [{ round_robin: {} }],
    methodConfig: kind === 'hedged' ? [{ name: [{ service: 'bench.Store' }], hedgingPolicy }] : [],
  };
  const target =
    kind === 'plain' ? `ipv4:${addressesOf(registry, 'grpc').join()}` : 'folkmoot:///grpc';
  const client = new Client(target, credentials.createInsecure(), {
    'grpc.service_config': JSON.stringify(config),
    'grpc.enable_http_proxy': 0,
  });
  const { path, requestSerialize: write, responseDeserialize: read } = readMethod;
  return {
    call: () =>
      new Promise((resolve) => {
        const options = { deadline: Date.now() + timeoutMs };
        client.makeUnaryRequest(path, write, read, Buffer.alloc(0), options, (error) =>
          resolve(error === null),
        );
      }),
    [Symbol.asyncDispose]: async () => client.close(),
  };
}

function addressesOf(registry: Registry, service: string): readonly string[] {
  return registry.resolve(service).map(({ address, port }) => `${address}:${port}`);
}
