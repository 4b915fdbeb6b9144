/** A gate in front of a TCP server: a test shuts it, as a broken network would, or makes it behave like a bad proxy. */

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { Transform } from 'node:stream';

import { freePort } from '../machine/ports.ts';

const ip = '127.0.0.1';

export class TcpGate implements AsyncDisposable {
  readonly port: number;
  /** The port to which it leads new connections. */
  target: number;
  /** How many connections it has taken so far. */
  accepted = 0;
  /** How long data takes on its way to the server. */
  delayMs = 0;
  readonly #sockets = new Map<Socket, { usedAt: number }>();
  #server: Server | undefined;
  #idleMs = 0;

  private constructor(port: number, target: number) {
    this.port = port;
    this.target = target;
  }

  /** Opens one in front of a server on IPv4 loopback. */
  static async inFrontOf(target: number): Promise<TcpGate> {
    const gate = new TcpGate(await freePort(ip), target);
    await gate.open();
    return gate;
  }

  async open(): Promise<void> {
    this.#server = createServer((incoming) => this.#pass(incoming));
    this.#server.listen(this.port, ip);
    await once(this.#server, 'listening');
  }

  /** Breaks all connections, and refuses new ones. */
  async shut(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    this.#server = undefined;
    const closed = once(server, 'close');
    server.close();
    for (const socket of this.#sockets.keys()) socket.destroy();
    await closed;
  }

  /**
   * Makes open connections go silent for good, as when the member behind a balancer hangs. New connections work. With
   * `idleMs`, spares the connections that have carried data within that time. Returns the number of connections.
   */
  silence(idleMs = 0): number {
    const now = performance.now();
    const idle = [...this.#sockets].filter(([, { usedAt }]) => now - usedAt >= idleMs);
    for (const [socket] of idle) socket.unpipe().resume();
    return idle.length / 2;
  }

  /** Closes each connection that is idle for `idleMs`, as a proxy does. 0 ends that. */
  closeIdleAfter(idleMs: number): void {
    this.#idleMs = idleMs;
    for (const socket of this.#sockets.keys()) socket.setTimeout(idleMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.shut();
  }

  #pass(incoming: Socket): void {
    this.accepted += 1;
    const outgoing = connect({ port: this.target, host: ip });
    const use = { usedAt: performance.now() };
    for (const [end, other] of [
      [incoming, outgoing],
      [outgoing, incoming],
    ] as const) {
      this.#sockets.set(end, use);
      end.setTimeout(this.#idleMs).on('timeout', () => end.destroy());
      end.on('data', () => (use.usedAt = performance.now()));
      end.on('error', () => end.destroy());
      end.on('close', () => {
        this.#sockets.delete(end);
        other.destroy();
      });
    }
    incoming.pipe(this.#delayLine()).pipe(outgoing);
    outgoing.pipe(incoming);
  }

  #delayLine(): Transform {
    const line = new Transform({
      transform: (chunk, _encoding, done) => {
        if (this.delayMs === 0) line.push(chunk);
        else setTimeout(() => line.writable && line.push(chunk), this.delayMs);
        done();
      },
    });
    return line;
  }
}
