/** A seed that answers each join at once with the whole member list, and does no other work. */

import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';

import type { NodeEntry } from '../../src/model/messages/message.ts';
import { codec } from '../../src/wire/codec.ts';
import { sealStream, StreamReader } from '../../src/wire/stream.ts';
import { startCrowd } from '../rpc/crowd.ts';

const security = { keyring: undefined, label: '' } as const;

/** Calls `use` with the seed's address. The listed members only answer pings, so no gossip reaches a joining agent. */
export async function withInstantSeed<T>(
  names: readonly string[],
  use: (address: string) => Promise<T>,
): Promise<T> {
  const crowd = await startCrowd(0);
  const userState = codec.encodeSerf({
    kind: 'serf-state',
    time: 1,
    statusTimes: new Map(names.map((name) => [name, 0])),
    leftMembers: [],
    eventTime: 1,
    events: [],
    queryTime: 1,
  });
  const replyTo = (joiner: NodeEntry): Uint8Array => {
    // A reply that lists the joining node counts as a batched reply, whose members the node does not gossip.
    const nodes = names.map((name) =>
      name === joiner.name ? joiner : { ...joiner, name, port: crowd.port },
    );
    const state = { kind: 'push-pull', join: true, nodes, userState } as const;
    return sealStream(state, { security, compression: false, isDialer: false });
  };
  const server = createServer((socket) => {
    const reader = new StreamReader({ security, isDialer: false });
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => {
      const read = reader.push(chunk);
      if (read.kind !== 'message' || read.message.kind !== 'push-pull') return;
      const [joiner] = read.message.nodes;
      if (joiner !== undefined) socket.end(replyTo(joiner));
    });
  });
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return await use(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  } finally {
    server.close();
    await crowd[Symbol.asyncDispose]();
  }
}
