/** Servers on real sockets that suffer a drawn fault, and a registry that sees the faults as gossip would. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

import { vi } from 'vitest';
import type { MockInstance } from 'vitest';

import type { ServiceInstance } from '../../../src/registry/api.ts';
import { FakeRegistry, instanceAt } from '../../support/fakes/fake-registry.ts';
import { testCertificate, testKey } from '../../support/clients/certificate.ts';

const now = performance.now.bind(performance);

/**
 * `pause`: nothing is answered until the machine wakes. `vanish`: the same, and its node is declared failed. `kill`:
 * connections are refused. `restart`: the next request is read, and then all connections break. `drain`: the instance
 * is withdrawn, and idle connections are closed.
 */
export const faults = ['none', 'pause', 'vanish', 'kill', 'restart', 'drain'] as const;
export type Fault = (typeof faults)[number];

export interface Arrival {
  readonly method: string;
  readonly path: string;
  readonly headers: readonly string[];
  /** The body, once it has arrived as a complete message. */
  body?: string;
}

export class Machine {
  instance: ServiceInstance = instanceAt({ port: 0 });
  fault: Fault = 'none';
  readonly arrivals: Arrival[] = [];
  /** How often a TLS server got a request in clear text. */
  clearTexts = 0;
  readonly #server: Server;
  readonly #front = createTcpServer({ pauseOnConnect: true }, (socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  readonly #frozen: (() => void)[] = [];

  constructor(isTls: boolean) {
    this.#server = isTls
      ? createTlsServer({ cert: testCertificate, key: testKey })
      : createServer();
    this.#server.on('request', (request, response) => this.#serve(request, response));
    this.#server.on('tlsClientError', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ERR_SSL_HTTP_REQUEST') this.clearTexts += 1;
    });
  }

  get isFrozen(): boolean {
    return this.fault === 'pause' || this.fault === 'vanish';
  }

  async listen(node: string): Promise<this> {
    await once(this.#front.listen(0, '127.0.0.1'), 'listening');
    this.instance = instanceAt({ port: (this.#front.address() as AddressInfo).port, node });
    return this;
  }

  suffer(fault: Fault): void {
    this.fault = fault;
    if (fault === 'kill') this.#front.close();
    if (fault === 'kill' || fault === 'drain') this.#disconnect();
    if (fault === 'drain') this.instance = { ...this.instance, mode: 'draining' };
  }

  /** Ends a pause. The machine then executes whatever it has received, even if the caller is gone. */
  wake(): void {
    if (this.isFrozen) this.fault = 'none';
    for (const resume of this.#frozen.splice(0)) resume();
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket.on('error', () => undefined));
    this.#whenAwake(() => {
      this.#server.emit('connection', socket);
      socket.resume();
    });
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const { method = '', url: path = '', rawHeaders: headers } = request;
    const arrival: Arrival = { method, path, headers };
    let body = '';
    this.arrivals.push(arrival);
    request.on('data', (chunk: Buffer) => (body += chunk.toString('latin1')));
    request.on('end', () => {
      arrival.body = body;
      if (this.fault === 'restart') this.#restart();
      else if (path.startsWith('/events')) response.write('data: 1\n\n');
      else this.#whenAwake(() => response.end('done'));
    });
  }

  #restart(): void {
    this.fault = 'none';
    this.#disconnect();
  }

  #whenAwake(work: () => void): void {
    if (this.isFrozen) this.#frozen.push(work);
    else work();
  }

  #disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#sockets.clear();
  }
}

export class Fleet extends FakeRegistry implements Disposable {
  readonly machines: readonly Machine[];
  /** How many pings have timed out. */
  silentPings = 0;
  #clock: MockInstance | undefined;

  private constructor(machines: readonly Machine[]) {
    super();
    this.machines = machines;
    this.reachability = { quietMs: 10, isSilent: (node) => this.#ping(node) };
    this.publish();
  }

  static async of(count: number, isTls: boolean): Promise<Fleet> {
    const names = Array.from({ length: count }, (_, at) => `m${at}`);
    return new Fleet(await Promise.all(names.map((name) => new Machine(isTls).listen(name))));
  }

  get arrivals(): readonly Arrival[] {
    return this.machines.flatMap(({ arrivals }) => arrivals);
  }

  /** Gives each machine its fault. If the caller is blocked meanwhile, it has not seen any connection close. */
  suffer(drawn: readonly Fault[], isCallerBlocked: boolean): void {
    for (const [at, machine] of this.machines.entries()) machine.suffer(drawn[at] ?? 'none');
    this.publish();
    // To a client, a blocked event loop is a clock that has moved on without a poll.
    // 250 ms is the shortest time for which a stopping server keeps its idle connections.
    if (isCallerBlocked)
      this.#clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 250);
  }

  /** Declares the nodes of the vanished machines failed. */
  declareFailures(): void {
    for (const machine of this.machines.filter(({ fault }) => fault === 'vanish')) {
      machine.instance = { ...machine.instance, nodeStatus: 'failed' };
    }
    this.publish();
  }

  publish(): void {
    this.set(this.machines.map(({ instance }) => instance));
  }

  [Symbol.dispose](): void {
    this.#clock?.mockRestore();
    for (const machine of this.machines) machine.suffer('kill');
  }

  async #ping(node: string): Promise<boolean> {
    const machine = this.machines.find(({ instance }) => instance.node === node);
    if (machine?.isFrozen !== true) return false;
    await pause(5);
    this.silentPings += 1;
    return machine.isFrozen;
  }
}
