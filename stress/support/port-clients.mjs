/** Raw clients for `stress/ports.mjs`. They only talk to the agent of the trial. */

import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Packr } from 'msgpackr';

const packr = new Packr({ useRecords: false, variableMapSize: true });

export const range = (length, make) => Array.from({ length }, (_, index) => make(index));

/** Connects and sends `bytes`. The socket reads nothing until somebody listens to it. */
export function open(agent, port, bytes) {
  const socket = typeof port === 'string' ? connect(port) : connect(port, '127.0.0.1');
  agent.sockets.add(socket);
  socket.on('error', () => undefined);
  socket.write(bytes);
  return socket;
}

/** Resolves to the first match of `pattern` in what the agent sends, or to `closed`. */
export function heard(socket, pattern = /(?!)/) {
  return new Promise((resolve) => {
    let text = '';
    socket.on('data', (chunk) => {
      text = text.slice(-200) + chunk.toString('latin1');
      const [match] = pattern.exec(text) ?? [];
      if (match !== undefined) resolve(match);
    });
    socket.once('close', () => resolve('closed'));
  });
}

/** Sends `start`, then a byte every 100 ms, until the agent answers or closes the connection. */
export async function drip(agent, port, start, pattern) {
  const socket = open(agent, port, start);
  const timer = setInterval(() => socket.write('a'), 100);
  return heard(socket, pattern).finally(() => clearInterval(timer));
}

/** Opens connections that send `bytesOf(index)` and never read, and leaves the agent time to work on them. */
export async function neverRead(agent, port, count, bytesOf) {
  for (let index = 0; index < count; index += 1) {
    open(agent, port, bytesOf(index));
    if (index % 50 === 0) await sleep(10);
  }
  await sleep(6_000);
  return 'survived';
}

/** The bytes of an RPC handshake and these `[command, body]` requests. */
export function rpcBytes(...requests) {
  const values = [['handshake', { Version: 1 }], ...requests].flatMap(([Command, body], Seq) => [
    { Command, Seq },
    ...(body === undefined ? [] : [body]),
  ]);
  return Buffer.concat(
    values.map((one) => (Buffer.isBuffer(one) ? one : Buffer.from(packr.pack(one)))),
  );
}

/** Resolves to the first error, to `answered` if there is none, or to `closed`. */
export function askRpc(agent, ...requests) {
  // The agent processes requests in order, and refuses this last one by name.
  const socket = open(agent, agent.rpc, rpcBytes(...requests, ['monitor', { LogLevel: 'end' }]));
  // After the key `Error` comes the head of a string that is not empty, and then its text.
  const error = /(?<=\xA5Error(?:[\xA1-\xBF]|\xD9[^]|\xDA[^]{2}))[ -~]+/;
  return heard(socket, error).then((text) => {
    socket.destroy();
    return text.startsWith('Unknown log level') ? 'answered' : text;
  });
}

export const json = (value) => ({ Json: JSON.stringify(value) });

export async function askHttp(agent, path, body) {
  const { status, text } = await agent.ask(path, body && { method: 'PUT', body });
  return status === 200 ? '200' : `${status} ${text}`;
}

export const get = (path, headers = '') =>
  `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;

/** Sends datagrams, and resolves to the first response; to `undefined` after `waitMs`. */
export async function askUdp(port, packets, { host = '127.0.0.1', via, waitMs = 5_000 } = {}) {
  const socket = createSocket('udp4');
  const answer = new Promise((resolve) => socket.once('message', resolve));
  await new Promise((resolve) => socket.bind(0, '127.0.0.1', resolve));
  if (via !== undefined) socket.setMulticastInterface(via);
  for (const packet of packets) {
    await new Promise((resolve) => socket.send(packet, port, host, resolve));
  }
  return Promise.race([answer, sleep(waitMs, undefined, { ref: false })]).finally(() =>
    socket.close(),
  );
}
