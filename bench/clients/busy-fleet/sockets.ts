/** Plays a scene over real sockets. All strategies run at the same time, each with its own queues in the servers. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { finished } from 'node:stream/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Client, credentials, Metadata, Server, ServerCredentials, status } from '@grpc/grpc-js';
import type { handleUnaryCall } from '@grpc/grpc-js';
import { createNode } from 'folkmoot';
import { registerResolver } from 'folkmoot/grpc';
import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { Resources } from '../../../test/support/processes/resources.ts';
import { readMethod } from '../read-method.ts';
import { arrivalsOf, outcomeOf, serversOf } from './model.ts';
import type { Arrival, Clock, Outcome, Response } from './model.ts';
import type { Scene } from './scenes.ts';

export const strategies = ['load-aware', 'round-robin'] as const;

type Handle = (path: string, response: Response) => void;
type Defer = (close: () => unknown) => void;
/** Resolves with whether the status was good, once the whole body has come. */
type Send = (path: string) => Promise<boolean>;
type Connect = (registry: Registry, strategy: (typeof strategies)[number], defer: Defer) => Send;

const origin = 'http://web.service.folkmoot';

export const libraries = {
  undici: (registry, strategy, defer) => {
    const dispatcher = registryDispatcher(registry, { strategy });
    defer(() => dispatcher.destroy());
    return async (path) => {
      const { statusCode, body } = await dispatcher.request({ origin, path, method: 'GET' });
      await body.text();
      return statusCode === 200;
    };
  },
  'node:http': (registry, strategy, defer) => {
    const agent = new RegistryAgent(registry, { strategy });
    defer(() => agent.destroy());
    return async (path) => {
      const [response] = (await once(get(origin + path, { agent }), 'response')) as [
        IncomingMessage,
      ];
      await finished(response.resume());
      return response.statusCode === 200;
    };
  },
  gRPC: (registry, strategy, defer) => {
    registerResolver(registry, { scheme: strategy, strategy });
    const client = new Client(`${strategy}:///web`, credentials.createInsecure(), {
      'grpc.enable_http_proxy': 0,
    });
    defer(() => client.close());
    const { path: method, requestSerialize: same } = readMethod;
    return (path) =>
      new Promise((resolve) => {
        client.makeUnaryRequest(method, same, same, Buffer.from(path), (error) => resolve(!error));
      });
  },
} satisfies Record<string, Connect>;

/** Returns an outcome for each of the `strategies`. */
export async function playOnSockets(
  scene: Scene,
  library: keyof typeof libraries,
): Promise<Outcome[]> {
  const resources = new Resources();
  const defer: Defer = (close) =>
    resources.add({ [Symbol.asyncDispose]: async () => void (await close()) });
  try {
    const registry = await createRegistry(
      resources.add(await createNode({ bind: '127.0.0.1:0', logger: false })),
    );
    let began = performance.now();
    const clock: Clock = {
      now: () => performance.now() - began,
      after: (ms, run) => void setTimeout(run, ms),
    };
    const [arrivals, fleets] = [
      arrivalsOf(scene, 1),
      strategies.map(() => serversOf(scene, clock)),
    ];
    for (let instance = 0; instance < scene.count; instance += 1) {
      const handle: Handle = (path, response) => {
        const [, lane = 0, index = 0] = path.split('/').map(Number);
        fleets[lane]?.(instance, arrivals[index] as Arrival, response);
      };
      const port = await (library === 'gRPC' ? listenGrpc : listenHttp)(handle, defer);
      await registry.register('web', { id: `web-${instance}`, port });
    }
    const lanes = strategies.map((strategy) => ({
      send: libraries[library](registry, strategy, defer),
      times: new Array<Promise<number | undefined>>(),
    }));
    for (const [index, { at }] of arrivals.entries()) {
      // After a stall of this machine, the schedule slips, because a burst would measure the stall.
      if (at > clock.now()) await pause(at - clock.now());
      else if (clock.now() - at > 30) began += clock.now() - at;
      for (const [lane, { send, times }] of lanes.entries())
        times.push(timed(send, `/${lane}/${index}`));
    }
    return await Promise.all(lanes.map(async ({ times }) => outcomeOf(await Promise.all(times))));
  } finally {
    await resources[Symbol.asyncDispose]();
  }
}

async function timed(send: Send, path: string): Promise<number | undefined> {
  const sentAt = performance.now();
  return (await send(path).catch(() => false)) ? performance.now() - sentAt : undefined;
}

async function listenHttp(handle: Handle, defer: Defer): Promise<number> {
  const server = createServer({ keepAliveTimeout: 120_000 }, ({ url = '' }, response) =>
    handle(url, {
      head: (code) => response.writeHead(code).flushHeaders(),
      end: (isWhole) => void (isWhole ? response.end() : response.destroy()),
    }),
  );
  defer(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

function listenGrpc(handle: Handle, defer: Defer): Promise<number> {
  const read: handleUnaryCall<Buffer, Buffer> = (call, answer) => {
    let code = status.OK;
    handle(call.request.toString(), {
      head: (httpStatus) => {
        if (httpStatus === 200) call.sendMetadata(new Metadata());
        else code = httpStatus === 429 ? status.RESOURCE_EXHAUSTED : status.UNAVAILABLE;
      },
      end: (isWhole) => {
        if (!isWhole) code = status.INTERNAL;
        answer(code === status.OK ? null : { code }, Buffer.alloc(0));
      },
    });
  };
  const server = new Server();
  server.addService({ read: readMethod }, { read });
  defer(() => server.forceShutdown());
  return promisify(server.bindAsync.bind(server))(
    '127.0.0.1:0',
    ServerCredentials.createInsecure(),
  );
}
