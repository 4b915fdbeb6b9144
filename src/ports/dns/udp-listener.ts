/**
 * Receives UDP datagrams, and answers each from the address that it was sent to. Resolvers drop any other answer.
 *
 * A wildcard socket sends from whichever address the route to the client suggests, and Node.js does not tell where a
 * datagram was sent (`IP_PKTINFO`). So on Linux, each address of the machine gets a socket of its own beside the
 * wildcard socket. The kernel then gives the wildcard socket only the datagrams for addresses that are not known yet.
 *
 * The sockets must share their port for that. `reusePort` shares it only with the same user. With `reuseAddr`, any user
 * could take the queries.
 */

import { createSocket } from 'node:dgram';
import type { RemoteInfo, Socket } from 'node:dgram';
import { networkInterfaces } from 'node:os';

import { isLoopback } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { warnOfUsage } from '../../options/usage-warning.ts';
import { isWildcard } from '../../node/options/option-values.ts';
import { hasDualStackUdp, listen } from '../../system/network/listen.ts';

/** Maximum number of addresses that get a socket of their own. The wildcard socket serves the others. */
export const addressSocketsMax = 256;

/** Minimum time between two readings of the machine's addresses. */
const scanMsMin = 1_000;

/** Whether the kernel gives a datagram to the socket of its address, among those that share a port. */
export const canSharePort: boolean = process.platform === 'linux';

export type Hear = (
  bytes: Uint8Array,
  from: RemoteInfo,
  reply: (bytes: Uint8Array) => void,
) => void;

export class UdpListener {
  readonly #hear: Hear;
  /** The open sockets, by the IP address that they are bound to. */
  readonly #sockets = new Map<string, Socket>();
  readonly #address: Address;
  readonly #hasSocketPerAddress: boolean;
  readonly #isIpv4Only: boolean;
  #scannedAt = -Infinity;

  constructor(address: Address, hear: Hear, { isIpv4Only = false } = {}) {
    this.#isIpv4Only = isIpv4Only;
    this.#address = address;
    this.#hear = hear;
    this.#hasSocketPerAddress = canSharePort && isWildcard(address.ip);
  }

  /** @throws FolkmootError `ERR_BIND` */
  async open(): Promise<void> {
    await this.#bind(this.#address.ip);
    await this.#scan();
    if (!isWildcard(this.#address.ip) || canSharePort) return;
    if (!this.#isIpv4Only && !hasDualStackUdp()) {
      await this.#bind(this.#address.ip === '::' ? '0.0.0.0' : '::');
    }
    if (hasAmbiguousSource()) {
      warnOfUsage(
        'This machine has several addresses, and DNS answers over UDP may come from the wrong one. Let the DNS server listen on one address.',
      );
    }
  }

  /** Never rejects. */
  async close(): Promise<void> {
    await Promise.all([...this.#sockets.keys()].map((ip) => this.#release(ip)));
  }

  async #bind(ip: string): Promise<void> {
    const isIpv6 = ip.includes(':');
    const socket = createSocket({
      type: isIpv6 ? 'udp6' : 'udp4',
      // Node.js normally does a DNS look-up before each send. Skip that delay, because the client's IP is known.
      lookup: (host, _, found) => found(null, host, isIpv6 ? 6 : 4),
      ...(this.#hasSocketPerAddress && { reusePort: true }),
    });
    const isOpen = (): boolean => this.#sockets.get(ip) === socket;
    this.#sockets.set(ip, socket);
    socket.on('message', (bytes, from) => {
      this.#hear(bytes, from, (reply) => {
        // The socket might have been closed while the query waited.
        if (isOpen()) socket.send(reply, from.port, from.address, () => undefined);
      });
      // The machine might have a new address. If so, the client's next try reaches the right socket.
      if (ip === this.#address.ip) void this.#scan(); // Never rejects.
    });
    // Ignore send errors. They have the same effect as a lost packet, so the client asks again.
    socket.on('error', () => undefined);
    const { port } = this.#address;
    try {
      await listen('DNS', { ip, port }, socket, () => socket.bind({ address: ip, port }));
    } catch (error) {
      if (isOpen()) await this.#release(ip);
      throw error;
    }
  }

  #release(ip: string): Promise<void> {
    const socket = this.#sockets.get(ip);
    this.#sockets.delete(ip);
    return new Promise((resolve) => socket?.close(resolve) ?? resolve());
  }

  /** Opens sockets for new addresses, and closes those of lost addresses. The next scan repeats a failed attempt. */
  async #scan(): Promise<void> {
    if (!this.#hasSocketPerAddress || performance.now() - this.#scannedAt < scanMsMin) return;
    this.#scannedAt = performance.now();
    const { ip: wildcard } = this.#address;
    const present = ownAddresses();
    if (present === undefined || !this.#sockets.has(wildcard)) return;
    const lost = [...this.#sockets.keys()].filter((ip) => ip !== wildcard && !present.has(ip));
    const added = [...present].filter(
      (ip) => !this.#sockets.has(ip) && !(this.#isIpv4Only && ip.includes(':')),
    );
    await Promise.allSettled([
      ...lost.map((ip) => this.#release(ip)),
      ...added.map((ip) => this.#bind(ip)),
    ]);
  }
}

/** The machine's addresses, or `undefined` if they cannot be read, as without free descriptors. */
function ownAddresses(): ReadonlySet<string> | undefined {
  try {
    const ips = Object.entries(networkInterfaces()).flatMap(([name, list = []]) =>
      list.map(({ address, scopeid }) => (scopeid ? `${address}%${name}` : address)),
    );
    if (ips.length > addressSocketsMax) {
      warnOfUsage(
        `This machine has more than ${addressSocketsMax} addresses. DNS queries over UDP to the further ones may time out. Let the DNS server listen on one address.`,
      );
    }
    return new Set(ips.slice(0, addressSocketsMax));
  } catch {
    return undefined;
  }
}

/** Whether other machines can ask two addresses of one IP version, of which the kernel picks one for its answers. */
function hasAmbiguousSource(): boolean {
  const ips = [...(ownAddresses() ?? [])].filter((ip) => !ip.includes('%') && !isLoopback(ip));
  return ips.length > new Set(ips.map((ip) => ip.includes(':'))).size;
}
