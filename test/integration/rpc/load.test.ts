/** A crowd at the RPC port, most of it up to no good: memory stays bounded, and gossip is never late. */
// @module-tag long

import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';

import { connectRpc, rpcLimits, serveRpc } from 'folkmoot/rpc';
import type { RpcClient } from 'folkmoot/rpc';
import { Subject } from 'rxjs';
import { expect, it } from 'vitest';

import { Child } from '../../support/child.ts';
import { Crew } from '../../support/crew.ts';
import { startOurAgent } from '../../support/our-agent.ts';
import { residentBytes } from '../../support/processes.ts';
import { UdpPinger } from '../../support/udp-pinger.ts';
import { waitFor } from '../../support/wait-for.ts';
import { embed } from '../node/embedded.ts';

const connections = 1_000;
/** Besides these, each with a monitor; some have many streams too, and do not read what they are told. */
const followers = 100;
const stalledFollowers = 10;
const streamsOfStalled = 100;
const rounds = 40;
const eventsARound = 20;
const payload = new Uint8Array(1_000).fill(0x78);
const mebibyte = 2 ** 20;

const handshake = Buffer.from(
  '82a7436f6d6d616e64a968616e647368616b65a35365710181a756657273696f6e01',
  'hex',
);
const monitor = Buffer.from(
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

it('keeps probes under 50 ms and memory bounded with 1,000 clients, 100 that follow, some stalled, and floods of junk', async () => {
  await using crew = new Crew();
  const config = { user_event_size_limit: 1_200 };
  const agent = crew.add(
    await startOurAgent({ name: 'crowded', flags: ['-log-level=info'], config }),
  );
  const port = Number(agent.rpcAddress.slice('127.0.0.1:'.length));
  const controlPort = await startBareResponder(crew);
  const clients = await connectAll(crew, port);
  await startFollowers(crew, port);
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
  // Another process may take the processor away just then: an agent that is late is late each time.
  await waitFor(
    async () => {
      await using measured = new Crew();
      const pinged = measured.add(new UdpPinger({ name: 'crowded', port: agent.port }, 5));
      const control = measured.add(new UdpPinger({ name: 'control', port: controlPort }, 5));
      await crowd();
      const [ours, bare] = await Promise.all([pinged.report(), control.report()]);
      expect(ours.count).toBeGreaterThan(50);
      console.log(
        `probes: p99 ${ours.p99.toFixed(1)} ms, of an idle process ${bare.p99.toFixed(1)} ms`,
      );
      expect(ours.p99).toBeLessThan(Math.max(50, 2 * bare.p99));
      return true;
    },
    { describe: 'probes are answered in time', deadlineMs: 60_000, everyMs: 1 },
  );
  expect(agent.text).toContain('Dropping event to');
  await waitFor(() => rogues.refused > rounds, { describe: 'rogues are hung up on' });
  expect((peak - before) / mebibyte).toBeLessThan(200);
  rogues.end();
  await waitFor(async () => (await clients[0]?.members())?.length === 1, {
    describe: 'clients that behave go on',
  });
});

it('leaves out what stalled readers of a stream cannot take, and counts it', async () => {
  await using crew = new Crew();
  const node = crew.add(await embed('told'));
  const lines = new Subject<string>();
  const server = crew.add(
    await serveRpc(node, { listen: { ip: '127.0.0.1', port: 0 }, monitor: () => lines }),
  );
  const socket = await startSocket(server.address.port, [handshake, monitor]);
  socket.pause();
  await waitFor(() => lines.observed, { describe: 'the monitor is there' });
  const line = 'x'.repeat(64 * 1024);
  await waitFor(
    () => {
      for (let count = 0; count < 100; count += 1) lines.next(line);
      return server.stats.recordsDropped > 0;
    },
    { describe: 'records are left out', everyMs: 1 },
  );
  expect(server.stats.heldBytes).toBeLessThan(rpcLimits.unsentBytesMax + mebibyte);
  socket.destroy();
  await waitFor(() => server.stats.heldBytes === 0, { describe: 'all is given back' });
});

/** Where a process answers that has nothing else to do. */
async function startBareResponder(crew: Crew): Promise<number> {
  const args = [fileURLToPath(new URL('../../support/bare-responder.mjs', import.meta.url))];
  const child = crew.add(new Child({ command: process.execPath, args }));
  const port = await waitFor(() => /^port (?<port>\d+)/.exec(child.text())?.groups?.['port'], {
    describe: 'the responder says where it is',
  });
  return Number(port);
}

async function startFollowers(crew: Crew, port: number): Promise<void> {
  const streams = Array.from({ length: streamsOfStalled }, (_, index) => streamOf(1_000 + index));
  for (let index = 0; index < followers; index += 1) {
    const isStalled = index < stalledFollowers;
    const said = [handshake, monitor, ...(isStalled ? streams : [])];
    const socket = await startSocket(port, said);
    if (isStalled) socket.pause();
    else socket.resume();
    crew.add({ [Symbol.asyncDispose]: async () => void socket.destroy() });
  }
}

/** Clients that behave, in batches that a backlog takes. */
async function connectAll(crew: Crew, port: number): Promise<readonly RpcClient[]> {
  const clients: RpcClient[] = [];
  while (clients.length < connections) {
    const batch = Array.from({ length: 100 }, () => connectRpc({ address: `127.0.0.1:${port}` }));
    for (const client of await Promise.all(batch)) clients.push(crew.add(client));
  }
  return clients;
}

async function startSocket(port: number, said: readonly Buffer[]): Promise<Socket> {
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
