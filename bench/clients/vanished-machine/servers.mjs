/** An HTTP and a gRPC server that do the same kinds of work, and record each request that they get. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Server, ServerCredentials } from '@grpc/grpc-js';

const same = (bytes) => bytes;

const httpPort = 8080;
const grpcPort = 8081;
export const answerEnd = 'done';

/** What a server does before it ends its answer; `write` sends a part of the answer. */
const works = {
  quick: () => undefined,
  slow: () => pause(10_000),
  blocking: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000),
  async download(write) {
    for (let part = 0; part < 5; part += 1) {
      write('x'.repeat(100_000));
      await pause(2_000);
    }
  },
};

/** Starts and registers both servers. Returns the commands of a server process. */
export async function serve(registry) {
  const received = [];
  const handle = async (target, stream) => {
    const [, work, id] = target.split('/');
    received.push(id);
    await works[work]((text) => stream.write(Buffer.from(text)));
    stream.write(Buffer.from(answerEnd));
    stream.end();
  };
  const http = createServer((request, response) => void handle(request.url, response));
  await once(http.listen(httpPort), 'listening');
  const grpc = new Server();
  const answer = (call) => void handle(String(call.request), call);
  grpc.addService({ GET: methodOf('GET'), POST: methodOf('POST') }, { GET: answer, POST: answer });
  await promisify(grpc.bindAsync.bind(grpc))(
    `0.0.0.0:${grpcPort}`,
    ServerCredentials.createInsecure(),
  );
  await registry.register('web', { port: httpPort });
  await registry.register('grpc', { port: grpcPort });
  return { received: () => received.splice(0) };
}

/** The gRPC methods are named after the HTTP methods that they stand for. */
export function methodOf(name) {
  return {
    path: `/bench.Web/${name}`,
    requestStream: false,
    responseStream: true,
    requestDeserialize: same,
    responseSerialize: same,
  };
}
