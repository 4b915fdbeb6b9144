/** HTTP servers for tests of clients: each says who it is, and remembers what it was asked. */

import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import type { Socket } from 'node:net';

import { FakeRegistry, instanceAt } from '../fakes/fake-registry.ts';
import { freePort } from '../machine/ports.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';

export interface TestServer extends AsyncDisposable {
  readonly name: string;
  readonly server: Server;
  readonly port: number;
  readonly instance: ServiceInstance;
  readonly requests: IncomingMessage[];
  /** Bodies that arrived whole. */
  readonly bodies: string[];
  /** Connections that were taken, ever and now. */
  readonly connections: { taken: number; open: Set<Socket> };
  /** Stops at once, as a process does that is killed. */
  kill(): Promise<void>;
}

/** A server on a port of its own; what it answers is its name unless `listener` answers. */
export async function testServer(
  name: string,
  listener?: RequestListener,
  given: Partial<ServiceInstance> = {},
  create: (listener: RequestListener) => Server = createServer,
): Promise<TestServer> {
  const requests: IncomingMessage[] = [];
  const bodies: string[] = [];
  const server = create((request, response) => {
    requests.push(request);
    if (listener !== undefined) {
      listener(request, response);
      return;
    }
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      bodies.push(Buffer.concat(chunks).toString());
      response.end(name);
    });
  });
  return served(name, server, { requests, bodies, given });
}

export async function served(
  name: string,
  server: Server,
  parts: {
    readonly requests?: IncomingMessage[];
    readonly bodies?: string[];
    readonly given?: Partial<ServiceInstance>;
  } = {},
): Promise<TestServer> {
  const connections = { taken: 0, open: new Set<Socket>() };
  server.on('connection', (socket: Socket) => {
    connections.taken += 1;
    connections.open.add(socket);
    socket.once('close', () => connections.open.delete(socket));
  });
  // After `kill`, the kernel could give an ephemeral port to another test's server.
  const port = await freePort('127.0.0.1');
  await new Promise<void>((resolve) => {
    server.listen(port, '127.0.0.1', resolve);
  });
  const kill = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => {
        resolve();
      });
      for (const socket of connections.open) socket.destroy();
    });
  return {
    name,
    server,
    port,
    instance: instanceAt({ port, id: name, node: name, ...parts.given }),
    requests: parts.requests ?? [],
    bodies: parts.bodies ?? [],
    connections,
    kill,
    [Symbol.asyncDispose]: kill,
  };
}

/** A registry that lists the instances of these servers, in this order. */
export function registryOf(...servers: readonly TestServer[]): FakeRegistry {
  const registry = new FakeRegistry();
  registry.set(servers.map(({ instance }) => instance));
  return registry;
}

/** An instance at a port where nobody listens: whoever connects is refused. */
export async function deadInstance(name = 'dead'): Promise<ServiceInstance> {
  return instanceAt({ port: await freePort('127.0.0.1'), id: name, node: name });
}
