/** Servers of a test, on free ports of this machine, which end with it. */

import { once } from 'node:events';
import type { AddressInfo, Server, Socket } from 'node:net';

/** Listens, and hands over the port. */
export async function listening(server: Server): Promise<{ port: number } & AsyncDisposable> {
  const sockets = new Set<Socket>();
  // Of a TLS server these are the connections below; ending them ends all.
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined); // The peer may be gone: that is what is tested.
    socket.on('close', () => sockets.delete(socket));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo; // It listens on TCP.
  return {
    port,
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}
