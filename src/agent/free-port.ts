/**
 * Finds a port that is free for both UDP and TCP. The node's name can contain the port, so the port must be known
 * before the node starts. The node therefore cannot bind to port 0 and let the system choose a port.
 */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';

import { tcpHost } from '../system/network/listen.ts';

const attemptsMax = 10;

/**
 * Returns a port that is free right now, or 0 if `ip` cannot be bound at all. Another process may take the port before
 * the caller binds it. In that case the caller must try again with a new port.
 */
export async function freePort(ip: string): Promise<number> {
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    const bound = await freeTcpAddress(ip);
    if (bound === undefined) return 0;
    if (await isUdpPortFree(bound.address, bound.port)) return bound.port;
  }
  return 0;
}

async function freeTcpAddress(ip: string): Promise<AddressInfo | undefined> {
  const server = createServer();
  server.listen({ port: 0, host: tcpHost(ip) });
  try {
    await once(server, 'listening');
  } catch {
    return undefined;
  }
  const address = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return address;
}

async function isUdpPortFree(ip: string, port: number): Promise<boolean> {
  const socket = createSocket(ip.includes(':') ? 'udp6' : 'udp4');
  try {
    socket.bind(port, ip);
    await once(socket, 'listening');
    return true;
  } catch {
    return false;
  } finally {
    socket.close();
  }
}
