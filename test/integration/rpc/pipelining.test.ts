/** A client may send requests without waiting for the responses. */

import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';

import { encodeHeader, encodeValues, valueOf } from '../../../src/ports/rpc/messages.ts';
import { commands, extensionBody, requestHeader } from '../../../src/ports/rpc/protocol.ts';
import { RpcServer } from '../../../src/ports/rpc/server/rpc-server.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { ScriptedBackend } from '../../support/fakes/scripted-backend.ts';

const header = (Command: string, Seq = 1) => valueOf(requestHeader, { Command, Seq });
const handshake = [header('handshake'), valueOf(commands.handshake.request, { Version: 1 })];

it('the RPC port lets the event loop run between pipelined requests that take long', async () => {
  const order: string[] = [];
  const ask = async (): Promise<null> => {
    order.push('request');
    setImmediate(() => order.push('others'));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 15);
    return null;
  };
  await using server = new RpcServer(new ScriptedBackend(), {
    listen: { ip: '127.0.0.1', port: 0 },
    extensions: new Map([['folkmoot-slow', { ask }]]),
  });
  await server.open();
  const slow = [header('folkmoot-slow'), valueOf(extensionBody, { Json: '' })];
  const socket = connect(server.address.port, '127.0.0.1').resume();
  socket.end(encodeValues(...handshake, ...slow, ...slow));
  await waitFor(() => order.length === 4);
  expect(order).toEqual(['request', 'others', 'request', 'others']);
});

it('the RPC port emits pipelined events together, and answers them in order after the client has closed its side', async () => {
  const emitted: { name: string; resolve: () => void; reject: (error: Error) => void }[] = [];
  const backend = Object.assign(new ScriptedBackend(), {
    emit: (name: string) =>
      new Promise<void>((resolve, reject) => emitted.push({ name, resolve, reject })),
  });
  await using server = new RpcServer(backend, { listen: { ip: '127.0.0.1', port: 0 } });
  await server.open();
  const events = ['a', 'b', 'c'].flatMap((Name, index) => [
    header('event', 2 + index),
    valueOf(commands.event.request, { Name, Payload: null, Coalesce: false }),
  ]);
  const socket = connect(server.address.port, '127.0.0.1');
  const received = buffer(socket);
  socket.end(encodeValues(...handshake, ...events));
  await waitFor(() => emitted.length === 3);
  expect(emitted.map(({ name }) => name)).toEqual(['a', 'b', 'c']);
  emitted[2]?.resolve();
  emitted[1]?.reject(new Error('refused'));
  emitted[0]?.resolve();
  const responses = ['', '', 'refused', ''].map((error, index) => encodeHeader(index + 1, error));
  expect(await received).toEqual(Buffer.concat(responses));
});
