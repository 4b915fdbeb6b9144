/**
 * The least that any agent in Node.js costs: a thread with two sockets that does nothing, and a port that
 * answers each request with the same bytes. Prints the number of that port.
 */

import { createServer } from 'node:net';
import { Worker } from 'node:worker_threads';

const [requestBytes, answerHex = '', youngMb] = process.argv.slice(2);
const answer = Buffer.from(answerHex, 'hex');
const sockets = `require('node:dgram').createSocket('udp4').bind(0, '127.0.0.1');
require('node:net').createServer().listen(0, '127.0.0.1');`;

const thread = new Worker(sockets, {
  eval: true,
  resourceLimits: { maxYoungGenerationSizeMb: Number(youngMb) },
});
const server = createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => socket.destroy());
  // The first chunk is the handshake.
  socket.once('data', () => {
    socket.write(answer);
    let unanswered = 0;
    socket.on('data', (chunk) => {
      unanswered += chunk.length;
      const requests = Math.floor(unanswered / Number(requestBytes));
      unanswered %= Number(requestBytes);
      socket.write(requests === 1 ? answer : Buffer.alloc(requests * answer.length, answer));
    });
  });
});
thread.once('online', () => {
  server.listen(0, '127.0.0.1', () => console.log(`${server.address().port}`));
});
