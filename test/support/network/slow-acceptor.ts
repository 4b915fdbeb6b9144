/** A server on loopback that answers no attempt to connect until it is released. It needs Linux. */

import { once } from 'node:events';
import { connect } from 'node:net';
import { Worker } from 'node:worker_threads';

import { certificates } from '../tls/certificates.ts';

const ip = '127.0.0.1';

const program = `
  const { parentPort, workerData: { gate, secure } } = require('node:worker_threads');
  const answer = (socket) => {
    const chunks = [];
    socket.on('error', () => {}).on('data', (chunk) => chunks.push(chunk));
    socket.on('end', () => socket.end(Buffer.concat(chunks)));
  };
  const server = require(secure ? 'node:tls' : 'node:net').createServer({ allowHalfOpen: true, ...secure }, answer);
  server.listen({ host: '${ip}', port: 0, backlog: 1 }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(gate, 0, 0);
  });`;

export interface SlowAcceptor extends AsyncDisposable {
  readonly port: number;
  /** From now on, the server accepts. When a client ends, the server sends back all that it got. */
  release(): void;
}

/** Linux drops attempts to connect while the accept queue is full. The client repeats its attempt after a second. */
export async function slowAcceptor(isTls = false): Promise<SlowAcceptor> {
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const workerData = { gate, secure: isTls ? certificates.server : undefined };
  const worker = new Worker(program, { eval: true, execArgv: [], workerData });
  const [port] = (await once(worker, 'message')) as [number];
  const queued = [connect(port, ip), connect(port, ip)];
  await Promise.all(queued.map((socket) => once(socket, 'connect')));
  return {
    port,
    release: () => {
      Atomics.store(gate, 0, 1);
      Atomics.notify(gate, 0);
    },
    [Symbol.asyncDispose]: async () => {
      for (const socket of queued) socket.destroy();
      await worker.terminate();
    },
  };
}
