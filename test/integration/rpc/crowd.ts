/** A crowd at an agent's RPC port: 1,000 clients, 100 followers of which some are stalled, and floods of junk. */

import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';

import { connectRpc } from 'folkmoot/rpc';
import type { RpcClient } from 'folkmoot/rpc';
import { expect } from 'vitest';

import type { Resources } from '../../support/processes/resources.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { residentBytes } from '../../support/machine/processes.ts';

const connections = 1_000;
/** Besides these, each with a monitor; some have many streams too, and do not read what they are told. */
const followers = 100;
const stalledFollowers = 10;
const streamsOfStalled = 100;
export const rounds = 40;
const eventsARound = 20;
const payload = new Uint8Array(1_000).fill(0x78);
export const mebibyte = 2 ** 20;

export const handshake = Buffer.from(
  '82a7436f6d6d616e64a968616e647368616b65a35365710181a756657273696f6e01',
  'hex',
);
export const monitor = Buffer.from(
  '82a7436f6d6d616e64a76d6f6e69746f72a35365710281a84c6f674c6576656ca4494e464f',
  'hex',
);
/** All events, by a sequence of two bytes. */
const streamOf = (seq: number): Buffer =>
  Buffer.concat([
    Buffer.from('82a7436f6d6d616e64a673747265616da3536571cd', 'hex'),
    Buffer.of(seq >> 8, seq & 0xff),
    Buffer.from('81a454797065a12a', 'hex'),
  ]);
/** A header, and a body that announces 4 GiB of text. */
const oversized = Buffer.from(
  '82a7436f6d6d616e64a56576656e74a35365710281a44e616d65dbffffffff',
  'hex',
);

export async function crowdedAgent(resources: Resources) {
  const config = { user_event_size_limit: 1_200 };
  const agent = resources.add(
    await startFolkmootAgent({ name: 'crowded', flags: ['-log-level=info'], config }),
  );
  const port = Number(agent.rpcAddress.slice('127.0.0.1:'.length));
  const clients = await connectAll(resources, port);
  await startFollowers(resources, port);
  const rogues = new Rogues(port);
  const before = residentBytes(agent.pid);
  let peak = 0;
  const crowd = async (): Promise<void> => {
    for (let round = 0; round < rounds; round += 1) {
      // To all who do not read 20 MB, which the kernel keeps some of for the first rounds only.
      const emitters = clients.slice(0, eventsARound);
      const options = { coalesce: false };
      // The agent may say of some that it is too much.
      await Promise.allSettled(emitters.map((client) => client.emit('flood', payload, options)));
      rogues.strike();
      const from = (round * 20) % connections;
      const asked = clients.slice(from, from + 20);
      const sizes = await Promise.all(asked.map(async (client) => (await client.members()).length));
      expect(new Set(sizes)).toEqual(new Set([1]));
      peak = Math.max(peak, residentBytes(agent.pid));
    }
  };
  return { agent, clients, rogues, crowd, grownBytes: () => peak - before };
}

async function startFollowers(resources: Resources, port: number): Promise<void> {
  const streams = Array.from({ length: streamsOfStalled }, (_, index) => streamOf(1_000 + index));
  for (let index = 0; index < followers; index += 1) {
    const isStalled = index < stalledFollowers;
    const said = [handshake, monitor, ...(isStalled ? streams : [])];
    const socket = await startSocket(port, said);
    if (isStalled) socket.pause();
    else socket.resume();
    resources.add({ [Symbol.asyncDispose]: async () => void socket.destroy() });
  }
}

/** Clients that behave, in batches that a backlog takes. */
async function connectAll(resources: Resources, port: number): Promise<readonly RpcClient[]> {
  const clients: RpcClient[] = [];
  while (clients.length < connections) {
    const batch = Array.from({ length: 100 }, () => connectRpc({ address: `127.0.0.1:${port}` }));
    for (const client of await Promise.all(batch)) clients.push(resources.add(client));
  }
  return clients;
}

export async function startSocket(port: number, said: readonly Buffer[]): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  socket.on('error', () => undefined);
  await once(socket, 'connect');
  for (const bytes of said) socket.write(bytes);
  return socket;
}

/** Those that send junk, too much, too little, half a request, or drip by drip. */
class Rogues {
  readonly #port: number;
  readonly #sockets = new Set<Socket>();
  readonly #drips: { readonly socket: Socket; sent: number }[] = [];
  refused = 0;

  constructor(port: number) {
    this.#port = port;
  }

  strike(): void {
    this.#send(Buffer.from('GET / HTTP/1.1\r\n\r\n'));
    this.#send(handshake, oversized, Buffer.alloc(2 * mebibyte, 0x61));
    this.#send(handshake, Buffer.alloc(100_000, 0x91));
    this.#send(Buffer.of(0xc1));
    this.#send(handshake).end();
    this.#drips.push({ socket: this.#send(), sent: 0 });
    for (const drip of this.#drips) {
      const byte = handshake[drip.sent % handshake.length];
      if (byte !== undefined && drip.socket.writable) drip.socket.write(Buffer.of(byte));
      drip.sent += 1;
    }
  }

  end(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #send(...said: readonly Buffer[]): Socket {
    const socket = connect(this.#port, '127.0.0.1');
    this.#sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.refused += 1;
      this.#sockets.delete(socket);
    });
    for (const bytes of said) socket.write(bytes);
    return socket;
  }
}
