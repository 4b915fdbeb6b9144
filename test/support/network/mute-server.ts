/** A server that takes connections and says nothing: whoever asks it waits. */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { freePort } from '../machine/ports.ts';

export interface MuteServer extends AsyncDisposable {
  readonly port: number;
}

export async function startMuteServer(): Promise<MuteServer> {
  const port = await freePort('127.0.0.1');
  const server = createServer().listen(port, '127.0.0.1');
  await once(server, 'listening');
  return {
    port,
    [Symbol.asyncDispose]: () => {
      server.close();
      return Promise.resolve();
    },
  };
}
