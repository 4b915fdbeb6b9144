/** The sides that the benchmark `calls` compares: for each client library, several ways to make the same call. */

import { Agent as HttpAgent, get } from 'node:http';
import { Client, credentials } from '@grpc/grpc-js';
import { registerResolver } from 'folkmoot/grpc';
import { RegistryAgent } from 'folkmoot/http';
import type { Registry } from 'folkmoot/registry';
import { registryDispatcher, registryInterceptor } from 'folkmoot/undici';
import { Agent } from 'undici';
import type { Dispatcher } from 'undici';
import { readMethod } from '../read-method.ts';

export type Call = () => Promise<unknown>;

/** The calls by the name of their side. The first side is the baseline. */
export type Sides = Readonly<Record<string, Call>>;

export const service = 'web';
const named = `http://${service}.service.folkmoot`;
const byName = (): string => named;
const guarded = { outlierDetection: true, retryBudget: true };

export const sidesOf: Readonly<Record<string, (registry: Registry) => Sides>> = {
  undici: undiciSides,
  'node:http': httpSides,
  gRPC: grpcSides,
};

function undiciSides(registry: Registry): Sides {
  const callOf = (dispatcher: Dispatcher, origin: () => string): Call => {
    return async () => {
      const { body } = await dispatcher.request({ origin: origin(), path: '/', method: 'GET' });
      return body.text();
    };
  };
  const idle = new Agent().compose((dispatch) => (options, handler) => dispatch(options, handler));
  return {
    'by address': callOf(new Agent(), inTurn(registry)),
    floor: callOf(idle, inTurn(registry)),
    'by name': callOf(registryDispatcher(registry), byName),
    'round-robin': callOf(registryDispatcher(registry, { strategy: 'round-robin' }), byName),
    guarded: callOf(registryDispatcher(registry, guarded), byName),
    interceptor: callOf(new Agent().compose(registryInterceptor(registry)), byName),
  };
}

function httpSides(registry: Registry): Sides {
  const callOf = (agent: HttpAgent, origin: () => string): Call => {
    return () =>
      new Promise((resolve, reject) => {
        const request = get(origin(), { agent }, (answer) => answer.resume().on('end', resolve));
        request.on('error', reject);
      });
  };
  return {
    'by address': callOf(new HttpAgent({ keepAlive: true }), inTurn(registry)),
    floor: callOf(new HttpAgent({ keepAlive: true, timeout: 5_000 }), inTurn(registry)),
    'by name': callOf(new RegistryAgent(registry), byName),
    guarded: callOf(new RegistryAgent(registry, guarded), byName),
  };
}

function grpcSides(registry: Registry): Sides {
  const { path, requestSerialize: write, responseDeserialize: read } = readMethod;
  const empty = Buffer.alloc(0);
  // A balancer in the service config would replace Folkmoot's strategy, so only the baseline names one.
  const roundRobin = {
    'grpc.service_config': JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
  };
  const callOf = (target: string, options = {}): Call => {
    const client = new Client(target, credentials.createInsecure(), {
      ...options,
      'grpc.enable_http_proxy': 0,
    });
    return () =>
      new Promise((resolve, reject) => {
        client.makeUnaryRequest(path, write, read, empty, (error, answer) =>
          error === null ? resolve(answer) : reject(error),
        );
      });
  };
  registerResolver(registry);
  registerResolver(registry, { scheme: 'guarded', outlierDetection: true });
  return {
    'by address': callOf(`ipv4:${addressesOf(registry).join()}`, roundRobin),
    'by name': callOf(`folkmoot:///${service}`),
    guarded: callOf(`guarded:///${service}`),
  };
}

/** Returns a function that gives the origins of the instances, one after the other. */
function inTurn(registry: Registry): () => string {
  const origins = addressesOf(registry).map((address) => `http://${address}`);
  let turn = 0;
  return () => origins[turn++ % origins.length] as string;
}

function addressesOf(registry: Registry): readonly string[] {
  return registry.resolve(service).map(({ address, port }) => `${address}:${port}`);
}
