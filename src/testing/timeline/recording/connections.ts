/** Finds the same `Connection` for both ends of a simulated connection. */

import type { Run } from '../run.ts';
import { Connection } from './connection.ts';
import type { SocketRecorder } from './connection.ts';
import type { Route, Way } from './delivery.ts';
import type { Endpoints } from './wire.ts';
import { Wire } from './wire.ts';

export class Connections {
  readonly #run: Run;
  /** By the client's port, which is unique in a cluster. The ports are reused, which limits the map. */
  readonly #unaccepted = new Map<number, Connection>();
  readonly #routes = new Map<string, Route>();
  #numbered = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  open(endpoints: Endpoints, clientPort: number): SocketRecorder {
    const { client, acceptor, port } = endpoints;
    const ways = {
      client: this.#way(client, acceptor, `to ${port}`),
      acceptor: this.#way(acceptor, client, `from ${port}`),
    };
    const wire = new Wire({
      run: this.#run,
      endpoints,
      ways,
      nextNumber: () => (this.#numbered += 1),
    });
    const connection = new Connection(this.#run, wire);
    this.#unaccepted.set(clientPort, connection);
    return connection.recorderOf('client');
  }

  accept(clientPort: number): SocketRecorder | undefined {
    const connection = this.#unaccepted.get(clientPort);
    this.#unaccepted.delete(clientPort);
    return connection?.recorderOf('acceptor');
  }

  #way(from: string, to: string, port: string): Way {
    const key = `${from}\n${to}\n${port}`;
    const route = this.#routes.getOrInsert(key, { from, to });
    return { route, openedAt: this.#run.now, isBroken: false };
  }
}
