/** How an RPC connection reads and writes, on a fake socket that the test controls. */
// @module-tag io

import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Subject } from 'rxjs';
import { expect, it, onTestFinished, vi } from 'vitest';

import { rpcLimits } from '../../../../../src/ports/rpc/limits.ts';
import { encodeHeader, encodeValues, valueOf } from '../../../../../src/ports/rpc/messages.ts';
import { commands, extensionBody, requestHeader } from '../../../../../src/ports/rpc/protocol.ts';
import { ClientOutput } from '../../../../../src/ports/rpc/server/client-output.ts';
import { ClientConnection } from '../../../../../src/ports/rpc/server/connection.ts';
import { EventCache } from '../../../../../src/ports/rpc/server/event-cache.ts';
import type { RpcExtensions } from '../../../../../src/ports/rpc/server/extensions.ts';
import { BufferBudget } from '../../../../../src/ports/rpc/server/buffer-budget.ts';
import { MembersCache } from '../../../../../src/ports/rpc/server/members-cache.ts';
import { StatsCache } from '../../../../../src/ports/rpc/server/stats-cache.ts';
import { waitFor } from '../../../../support/results/wait-for.ts';
import { namedMember, ScriptedBackend } from '../../../../support/fakes/scripted-backend.ts';

class FakeSocket extends Duplex {
  /** The buffers of each system call. */
  readonly writes: Buffer[][] = [];
  isStalled = false;
  #done: (() => void) | undefined;

  get sent(): Buffer {
    return Buffer.concat(this.writes.flat());
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    this.writes.push(chunks.map(({ chunk }) => chunk));
    if (this.isStalled) this.#done = done;
    else done();
  }

  unstall(): void {
    this.isStalled = false;
    this.#done?.();
  }
}

function outputTo(socket: FakeSocket): ClientOutput {
  return new ClientOutput(socket as unknown as Socket, () => {});
}

/** A client that has shaken hands. */
async function connected(
  backend: ScriptedBackend,
  extensions: RpcExtensions = new Map(),
): Promise<FakeSocket> {
  const socket = new FakeSocket();
  const connections: ClientConnection[] = [];
  const connection = new ClientConnection({
    socket: socket as unknown as Socket,
    backend,
    authKey: '',
    cache: new MembersCache(backend),
    statsCache: new StatsCache(backend),
    events: new EventCache(),
    extensions,
    budget: new BufferBudget(rpcLimits.heldBytesMax, connections),
    dropped: () => {},
    refused: (reason) => expect.unreachable(reason),
  });
  connections.push(connection);
  socket.push(request('handshake', 0));
  socket.push(encodeValues(valueOf(commands.handshake.request, { Version: 1 })));
  await waitFor(() => socket.writes.length === 1);
  socket.writes.length = 0;
  return socket;
}

function request(Command: string, Seq: number): Uint8Array {
  return encodeValues(valueOf(requestHeader, { Command, Seq }));
}

it('the small parts of one tick are one buffer, and records follow in another', async () => {
  const socket = new FakeSocket();
  const output = outputTo(socket);
  output.write('answers', [Uint8Array.of(1), Uint8Array.of(2)]);
  output.write('answers', [Uint8Array.of(3)]);
  expect(output.unsentBytes).toBe(3);
  output.write('records', [Uint8Array.of(4)]);
  await nextTurn();
  expect(socket.writes).toEqual([[Buffer.of(1, 2, 3)], [Buffer.of(4)]]);
  expect(output.unsentBytes).toBe(0);
});

it('large parts, and parts that wait for a slow client, are not copied', () => {
  const socket = new FakeSocket();
  const output = outputTo(socket);
  const [large, small]: [Buffer, Buffer] = [Buffer.alloc(5_000), Buffer.alloc(5)];
  socket.isStalled = true;
  for (const part of [large, small]) {
    output.write('records', [part, part]);
    output.flush();
  }
  expect(output.unsentBytes).toBe(10_010);
  socket.unstall();
  const names = socket.writes.flat().map((part) => [large, small].indexOf(part));
  expect(names).toEqual([0, 0, 1, 1]);
});

it('a client is not read while its earlier requests wait, and then gets all responses in order', async () => {
  // On a busy machine, the connection's time slice would end, and it would stop reading one request sooner.
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const backend = new ScriptedBackend();
  const { promise: answered, resolve: answer } = Promise.withResolvers<void>();
  backend.stats = () => answered.then(() => new Map());
  const socket = await connected(backend);
  const numbers = [1, 2, 3, 4, 5];
  for (const seq of numbers) {
    socket.push(request('stats', seq));
    await nextTurn();
  }
  expect(socket.readableLength).toBe(3 * request('stats', 1).length);
  answer();
  const all = Buffer.concat(numbers.flatMap((seq) => [encodeHeader(seq, ''), Buffer.of(0x80)]));
  await waitFor(() => socket.sent.length >= all.length);
  expect(socket.sent).toEqual(all);
  socket.destroy();
});

it('a request whose pieces are delivered in one tick is answered', async () => {
  const socket = await connected(new ScriptedBackend());
  socket.pause();
  for (const byte of request('members', 1)) socket.push(Buffer.of(byte));
  socket.resume();
  await waitFor(() => socket.sent.includes(Buffer.from(encodeHeader(1, ''))), {
    deadlineMs: 5_000,
  });
  socket.destroy();
});

it('requests wait while a client has not read a megabyte of responses', async () => {
  const backend = new ScriptedBackend();
  backend.memberList = Array.from({ length: 1_000 }, (_, index) => namedMember(`n${index}`));
  const responseBytes = encodeHeader(1, '').length + new MembersCache(backend).body().length;
  const socket = await connected(backend);
  socket.isStalled = true;
  socket.push(Buffer.concat(Array.from({ length: 30 }, () => request('members', 1))));
  // On a busy machine, the connection needs several time slices to get there.
  await waitFor(() => socket.writableLength > rpcLimits.unsentBytesMax);
  await nextTurn();
  expect(socket.writableLength).toBeLessThanOrEqual(rpcLimits.unsentBytesMax + responseBytes);
  socket.unstall();
  await waitFor(() => socket.sent.length === 30 * responseBytes);
  socket.destroy();
});

/** A client that follows a stream of states. `states` are the numbers of those that it was sent. */
async function following() {
  const state$ = new Subject<string>();
  const extension = { follow: () => state$, isState: true };
  const socket = await connected(new ScriptedBackend(), new Map([['folkmoot-states', extension]]));
  socket.push(request('folkmoot-states', 1));
  socket.push(encodeValues(valueOf(extensionBody, { Json: '' })));
  await waitFor(() => state$.observed);
  onTestFinished(() => void socket.destroy());
  return {
    socket,
    say: (number: number, bytes: number) => state$.next(`state ${number} `.padEnd(bytes, '.')),
    states: () => Array.from(socket.sent.toString().matchAll(/state (\d+)/g), ([, n]) => Number(n)),
  };
}

it('a slow client gets each small state until it is behind, and then the latest one', async () => {
  const { socket, say, states } = await following();
  socket.isStalled = true;
  for (let number = 1; number <= 100; number += 1) say(number, 30_000);
  await nextTurn();
  socket.unstall();
  await waitFor(() => states().includes(100));
  // Thirty-five of them are more than a mebibyte.
  expect(states()).toEqual([...Array.from({ length: 35 }, (_, index) => index + 1), 100]);
});

it('a large state is followed by a pause, and then by the latest one', async () => {
  const { say, states } = await following();
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  for (const number of [1, 2, 3]) say(number, rpcLimits.stateBytesPerSecondMax / 10);
  vi.advanceTimersByTime(99);
  await nextTurn();
  expect(states()).toEqual([1]);
  vi.advanceTimersByTime(2);
  await nextTurn();
  expect(states()).toEqual([1, 3]);
});
