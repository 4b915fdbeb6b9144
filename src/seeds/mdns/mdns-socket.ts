/** The two mDNS sockets of one address family. One listens to the multicast group, and the other sends questions. */

import type { Buffer } from 'node:buffer';
import { createSocket } from 'node:dgram';
import type { RemoteInfo, Socket } from 'node:dgram';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';

export const mdnsPort = 5353;

export type Family = 'IPv4' | 'IPv6';

const groups: Readonly<Record<Family, string>> = { IPv4: '224.0.0.251', IPv6: 'ff02::fb' };

/** The hop limit (TTL) of mDNS packets. If it is still 255 on arrival, the packet has not passed a router. */
const hops = 255;

export interface MdnsSocketOptions {
  readonly family: Family;
  /** The name of the network interface. If `undefined`, the system chooses one. */
  readonly interface: string | undefined;
  /** Called for each message. `fromFull` is true if the sender used port 5353, and so expects a multicast answer. */
  readonly received: (message: Buffer, from: RemoteInfo, fromFull: boolean) => void;
}

export class MdnsSocket {
  readonly #options: MdnsSocketOptions;
  /** Receives the messages that are sent to the multicast group on the mDNS port. */
  readonly #listener: Socket;
  /** Sends questions from a separate port. Also receives replies, because Serf's agents reply to the sender's port. */
  readonly #asker: Socket;

  constructor(options: MdnsSocketOptions) {
    this.#options = options;
    // The IPv6 sockets are IPv6-only, because IPv4 has its own sockets.
    const type = options.family === 'IPv4' ? ('udp4' as const) : ('udp6' as const);
    const kind = { type, ipv6Only: type === 'udp6' };
    this.#listener = createSocket({ ...kind, reuseAddr: true });
    this.#asker = createSocket(kind);
    for (const socket of [this.#listener, this.#asker]) {
      // Ignore socket errors, because mDNS questions are repeated anyway.
      socket.on('error', () => undefined).unref();
      socket.on('message', (message, from) => {
        options.received(message, from, from.port === mdnsPort);
      });
    }
  }

  /** Opens the sockets. Rejects if the address family or the port cannot be used. */
  async open(): Promise<void> {
    const { family, interface: name } = this.#options;
    const group = groups[family];
    await bind(this.#listener, { port: mdnsPort, address: listenAt(family, name) });
    await bind(this.#asker, { port: 0 });
    const via = name === undefined ? undefined : interfaceOf(name, family);
    this.#listener.addMembership(group, via);
    for (const socket of [this.#listener, this.#asker]) {
      socket.setMulticastTTL(hops);
      if (via !== undefined) socket.setMulticastInterface(via);
    }
  }

  ask(question: Buffer): void {
    const { family, interface: name } = this.#options;
    this.#asker.send(question, mdnsPort, scoped(groups[family], name), () => undefined);
  }

  /** Sends a response to the host `to`, or to the multicast group if `to` is `undefined`. */
  answer(response: Buffer, to: RemoteInfo | undefined): void {
    const { family, interface: name } = this.#options;
    const { address, port } = to ?? { address: scoped(groups[family], name), port: mdnsPort };
    this.#listener.send(response, port, address, () => undefined);
  }

  close(): void {
    this.#asker.close();
    this.#listener.close();
  }
}

/**
 * Returns the address to bind, normally the multicast address. Binding that address keeps out unicast packets from
 * other networks. The multicast address cannot be bound on Windows, or for IPv6 without an interface name. In these two
 * cases, the result is `undefined`, which means all addresses.
 */
function listenAt(family: Family, name: string | undefined): string | undefined {
  if (process.platform === 'win32' || (family === 'IPv6' && name === undefined)) return undefined;
  return scoped(groups[family], name);
}

/** Appends `%name` to an IPv6 multicast address, to select the network interface. */
function scoped(group: string, name: string | undefined): string {
  return name === undefined || !group.includes(':') ? group : `${group}%${name}`;
}

async function bind(
  socket: Socket,
  options: { port: number; address?: string | undefined },
): Promise<void> {
  socket.bind(options);
  await once(socket, 'listening');
}

/** Identifies the interface in the form that sockets expect: by address for IPv4, and by name for IPv6. */
function interfaceOf(name: string, family: Family): string {
  const own = networkInterfaces()[name]?.find((one) => one.family === family);
  if (own === undefined) throw new Error(`the interface ${name} has no ${family} address`);
  return family === 'IPv4' ? own.address : `::%${name}`;
}
