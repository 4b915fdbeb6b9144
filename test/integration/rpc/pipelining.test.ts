/** A client that pipelines slow requests does not keep the server from serving others. */

import { connect } from 'node:net';
import { expect, it } from 'vitest';

import { encodeValues, valueOf } from '../../../src/ports/rpc/messages.ts';
import { commands, extensionBody, requestHeader } from '../../../src/ports/rpc/protocol.ts';
import { RpcServer } from '../../../src/ports/rpc/server/rpc-server.ts';
import { waitFor } from '../../support/wait-for.ts';
import { ScriptedBackend } from '../../unit/rpc/scripted-backend.ts';

it('lets the event loop run between pipelined requests that take long', async () => {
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
  const header = (Command: string) => valueOf(requestHeader, { Command, Seq: 1 });
  const handshake = [header('handshake'), valueOf(commands.handshake.request, { Version: 1 })];
  const slow = [header('folkmoot-slow'), valueOf(extensionBody, { Json: '' })];
  const socket = connect(server.address.port, '127.0.0.1').resume();
  socket.end(encodeValues(...handshake, ...slow, ...slow));
  await waitFor(() => order.length === 4);
  expect(order).toEqual(['request', 'others', 'request', 'others']);
});
