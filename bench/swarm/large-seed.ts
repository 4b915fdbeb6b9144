/** A seed that answers for all members of a large cluster, each of which offers some services. */

import { once } from 'node:events';
import { createServer } from 'node:net';

import { capabilityKey, capabilityOf } from '../../src/catalogue/capability.ts';
import type { OwnerDelta } from '../../src/model/messages/catalogue-message.ts';
import type { PushPull, StreamMessage } from '../../src/model/messages/message.ts';
import { codec } from '../../src/wire/codec.ts';
import { sealStream, StreamReader } from '../../src/wire/stream.ts';
import { freePort } from '../../test/support/machine/ports.ts';
import { entryOf, startCrowd } from '../rpc/crowd.ts';
import { deltaOf } from './swarm.ts';

const security = { keyring: undefined, label: '' } as const;

/** Calls `use` with the seed's address. */
export async function withLargeSeed<T>(
  members: number,
  servicesEach: number,
  use: (address: string) => Promise<T>,
): Promise<T> {
  const crowd = await startCrowd(0, {}, await freePort('127.0.0.1'));
  // As in a real cluster, each member has its own epoch, and therefore its own tags.
  const deltas = Array.from({ length: members }, (_, index) => {
    const delta = deltaOf(index, 0, servicesEach);
    return { ...delta, epoch: delta.epoch + index };
  });
  const state = stateOf(deltas, crowd.port);
  const server = createServer((socket) => {
    const reader = new StreamReader({ security, isDialer: false });
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => {
      const read = reader.push(chunk);
      if (read.kind !== 'message') return;
      const reply = read.message.kind === 'push-pull' ? state : answerTo(read.message, deltas);
      if (reply === undefined) socket.end();
      else socket.end(sealStream(reply, { security, compression: true, isDialer: false }));
    });
  });
  try {
    await once(server.listen(crowd.port, '127.0.0.1'), 'listening');
    return await use(`127.0.0.1:${crowd.port}`);
  } finally {
    server.close();
    await crowd[Symbol.asyncDispose]();
  }
}

function stateOf(deltas: readonly OwnerDelta[], port: number): PushPull {
  const nodes = deltas.map(({ epoch }, index) =>
    entryOf(index, port, 1, { [capabilityKey]: capabilityOf(epoch) }),
  );
  const userState = codec.encodeSerf({
    kind: 'serf-state',
    time: nodes.length + 1,
    statusTimes: new Map(nodes.map(({ name }, index) => [name, index + 1])),
    leftMembers: [],
    eventTime: 1,
    events: [],
    queryTime: 1,
  });
  return { kind: 'push-pull', join: true, nodes, userState };
}

function answerTo(request: StreamMessage, all: readonly OwnerDelta[]): StreamMessage | undefined {
  if (request.kind === 'ping') return { kind: 'ack', sequence: request.sequence, payload: null };
  const pull = request.kind === 'user' ? codec.decodeSerf(request.payload) : undefined;
  if (pull?.ok !== true || pull.value.kind !== 'catalogue-pull') return undefined;
  const versions = new Map(pull.value.heads.map(({ owner, version }) => [owner, version]));
  const deltas = all.filter(({ owner, to }) => (versions.get(owner) ?? 0) < to);
  return {
    kind: 'user',
    payload: codec.encodeSerf({ kind: 'catalogue-deltas', deltas, unsure: [] }),
  };
}
