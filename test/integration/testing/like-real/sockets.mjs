import { BlockList, BoundSocket, connect, createServer, Socket } from 'node:net';
import { errorOf, event, host, ignore, portOf } from './helpers.mjs';

/** More than the buffers of a kernel hold. */
const large = Buffer.alloc(40_000_000);

const written = (socket, data) => new Promise((resolve) => socket.write(data, resolve));

async function closedPort() {
  const server = createServer();
  const port = await portOf(server);
  await event(server.close(), 'close');
  return port;
}

/** Returns both ends of a connection. Neither of them reads. */
async function pair() {
  const server = createServer({ pauseOnConnect: true });
  const client = connect(await portOf(server), host).on('error', ignore);
  const [peer] = await Promise.all([event(server, 'connection'), event(client, 'connect')]);
  server.close();
  return { client, peer: peer.on('error', ignore) };
}

/** Starts writes that cannot end, and returns the promise of the last one's error. */
function blockedWrite(socket) {
  for (let part = 0; part < 3; part += 1) socket.write(large);
  return written(socket, 'the last part');
}

function blockListOf(address) {
  const blockList = new BlockList();
  blockList.addAddress(address);
  return blockList;
}

export const programs = {
  'writes to a connection that is refused': async () => {
    const socket = connect(await closedPort(), host).on('error', ignore);
    const errors = await Promise.all([written(socket, 'first'), written(socket, 'second')]);
    return errors.map(({ code }) => code);
  },

  'a write to a socket that is destroyed while it connects': async () => {
    const socket = connect(await closedPort(), host);
    const write = written(socket, 'first');
    socket.destroy();
    return (await write).code;
  },

  'a blocked write whose peer closes': async () => {
    const { client, peer } = await pair();
    const write = blockedWrite(client);
    peer.destroy();
    return (await write) instanceof Error;
  },

  'a blocked write whose socket is destroyed': async () => {
    const { client } = await pair();
    const write = blockedWrite(client);
    client.destroy();
    return (await write) instanceof Error;
  },

  'a blocked write of a socket that does not read, and whose peer closes': async () => {
    const { client, peer } = await pair();
    for (let part = 0; part < 3; part += 1) peer.write(Buffer.alloc(100_000));
    await event(client, 'readable');
    const write = blockedWrite(client);
    peer.destroy();
    return (await write) instanceof Error;
  },

  'large writes of a socket that does not read, after its peer has closed': async () => {
    const { client, peer } = await pair();
    for (let part = 0; part < 3; part += 1) peer.write(Buffer.alloc(100_000));
    await event(client, 'readable');
    await event(peer.resetAndDestroy(), 'close');
    // By the end of another connection's handshake, the reset has arrived.
    await pair();
    return (await blockedWrite(client)) instanceof Error;
  },

  'a socket that connects again after a refusal and after an end': async () => {
    const server = createServer((peer) => peer.once('data', (data) => peer.end(data)));
    const port = await portOf(server);
    const seen = [];
    const socket = connect(await closedPort(), host);
    socket.on('error', ({ code }) => seen.push(code)).on('data', (data) => seen.push(String(data)));
    for (const text of ['first', 'second']) {
      await event(socket, 'close');
      socket.connect(port, host, () => socket.write(text));
    }
    await event(socket, 'close');
    return seen;
  },

  'the counts of a socket with waiting writes': async () => {
    const socket = connect(await portOf(createServer((peer) => peer.resume())), host);
    socket.write('ä');
    const write = written(socket, 'öü');
    const waiting = [socket.bytesWritten, socket.bufferSize];
    await write;
    return [waiting, socket.bytesWritten, socket.bufferSize];
  },

  'a connection above maxConnections': async () => {
    const server = Object.assign(createServer(), { maxConnections: 1 });
    const port = await portOf(server);
    connect(port, host);
    await event(server, 'connection');
    connect(port, host).on('error', ignore);
    const { localPort, remoteAddress, remoteFamily } = await event(server, 'drop');
    return [localPort === port, remoteAddress, remoteFamily];
  },

  'the blockList of a server': async () => {
    const server = createServer({ blockList: blockListOf(host) }, (peer) => peer.end('welcome'));
    return (await connect(await portOf(server), host).toArray()).join();
  },

  'the blockList of a client': async () => {
    const port = await portOf(createServer((peer) => peer.end()));
    return errorOf(() => connect({ port, host, blockList: blockListOf(host) }).toArray());
  },

  'a BoundSocket for a server and for a client': async () => {
    const bound = new BoundSocket({ host });
    const { port, ...address } = bound.address();
    const server = createServer((peer) => peer.end('welcome')).listen(bound);
    await event(server, 'listening');
    const client = new Socket({ handle: new BoundSocket({ host }) }).connect(port, host);
    return [
      address,
      await errorOf(() => new BoundSocket({ host, port })),
      server.address().port === port,
      (await client.toArray()).join(),
      await errorOf(() => bound.address()),
      await errorOf(() => bound[Symbol.dispose]()),
      await errorOf(() => createServer().listen(bound)),
    ];
  },

  'a closed BoundSocket, and invalid options of one': async () => {
    const bound = new BoundSocket({ host });
    const { port } = bound.address();
    bound.close();
    const options = [{ host, port }, null, { port: -1 }, { host: 'localhost' }, { reusePort: 1 }];
    return Promise.all(options.map((given) => errorOf(() => new BoundSocket(given).close())));
  },

  'invalid options of a socket': async () => {
    const { client } = await pair();
    return [
      await errorOf(() => client.setTimeout('5000')),
      await errorOf(() => connect({ port: client.remotePort, lookup: 'no function' })),
    ];
  },
};
