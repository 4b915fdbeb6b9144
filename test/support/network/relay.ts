/**
 * A relay that stands in front of a node and treats what goes to it as a bad network would: packets wait,
 * are lost, come twice, or overtake each other; streams wait, and in order. Answers to packets go where the
 * node says that it is, so all that others send to it takes this way, and nothing else.
 */

import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket as Stream } from 'node:net';
import { freePort } from '../machine/ports.ts';

const ip = '127.0.0.1';

export interface Way {
  /** After which delays a packet arrives: several if it is doubled, none if it is lost. Asked for each. */
  readonly packet: () => readonly number[];
  /** What a stream takes longer, each way. */
  readonly streamMs?: number;
}

/** Opens it at a free port of IPv4 loopback. Packets get through once `target` is set. */
export async function openRelay(way: Way): Promise<Relay> {
  const port = await freePort(ip);
  const socket = createSocket('udp4');
  socket.bind(port, ip);
  await once(socket, 'listening');
  const server = createServer({ allowHalfOpen: true });
  server.listen(port, ip);
  await once(server, 'listening');
  return new Relay(port, { socket, server, way });
}

interface Ends {
  readonly socket: Socket;
  readonly server: Server;
  readonly way: Way;
}

export class Relay implements Disposable {
  readonly port: number;
  /** Where the node listens, of IPv4 loopback. */
  target: number | undefined;
  /** Packets that came, and what became of them. */
  readonly packets = { came: 0, lost: 0, doubled: 0 };
  readonly #ends: Ends;
  #isClosed = false;

  constructor(port: number, ends: Ends) {
    this.port = port;
    this.#ends = ends;
    ends.socket.on('message', (packet) => this.#passOn(packet));
    ends.server.on('connection', (incoming) => this.#connect(incoming));
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#ends.socket.close();
    this.#ends.server.close();
  }

  #passOn(packet: Buffer): void {
    const delays = this.#ends.way.packet();
    this.packets.came += 1;
    if (delays.length === 0) this.packets.lost += 1;
    if (delays.length > 1) this.packets.doubled += 1;
    for (const delayMs of delays) {
      setTimeout(() => {
        if (this.#isClosed || this.target === undefined) return;
        this.#ends.socket.send(packet, this.target, ip);
      }, delayMs);
    }
  }

  #connect(incoming: Stream): void {
    if (this.target === undefined) return void incoming.destroy();
    const outgoing = connect({ port: this.target, host: ip, allowHalfOpen: true });
    for (const end of [incoming, outgoing]) {
      end.on('error', () => end.destroy());
    }
    this.#pipe(incoming, outgoing);
    this.#pipe(outgoing, incoming);
  }

  /** Timers of one length fire in the order in which they were set: so bytes keep theirs. */
  #pipe(from: Stream, to: Stream): void {
    const { streamMs = 0 } = this.#ends.way;
    const later = (act: () => void): void => void setTimeout(act, streamMs);
    from.on('data', (bytes: Buffer) => later(() => void to.write(bytes)));
    from.on('end', () => later(() => void to.end()));
    from.on('close', () => later(() => to.destroySoon()));
  }
}
