/** The servers of the benchmark `calls`. They answer at once, and run outside the process that is measured. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import type { sendUnaryData } from '@grpc/grpc-js';
import { readMethod } from '../read-method.ts';

/** Starts `count` servers, and resolves with their ports. They run until the process ends. */
export async function startServers(protocol: string, count: number): Promise<readonly number[]> {
  const listen = protocol === 'grpc' ? grpcListener() : listenHttp;
  const ports: number[] = [];
  while (ports.length < count) ports.push(await listen());
  return ports;
}

async function listenHttp(): Promise<number> {
  // Connections must stay open while the other sides have their turn.
  const server = createServer({ keepAliveTimeout: 600_000 }, (_, response) => response.end('ok'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

function grpcListener(): () => Promise<number> {
  const server = new Server();
  const read = (_: unknown, answer: sendUnaryData<Buffer>): void => answer(null, Buffer.from('ok'));
  server.addService({ read: readMethod }, { read });
  const bind = promisify(server.bindAsync.bind(server));
  return () => bind('127.0.0.1:0', ServerCredentials.createInsecure());
}
