import http from 'node:http';
import { text } from 'node:stream/consumers';
import { event, host, portOf } from './helpers.mjs';

const urlOf = async (server) => `http://${host}:${await portOf(server)}/`;
const get = async (url, options = {}) => text(await event(http.get(url, options), 'response'));
const count = (pool) => Object.values(pool).flat().length;

async function withSettings(settings, work) {
  const { globalAgent } = http;
  const before = Object.keys(settings).map((key) => [key, globalAgent[key]]);
  Object.assign(globalAgent, settings);
  try {
    return await work();
  } finally {
    Object.assign(globalAgent, Object.fromEntries(before)).destroy();
  }
}

/** Posts to a server that answers with the status 421. `answerFirst` writes the first answer. */
async function misdirected(answerFirst) {
  const bodies = [];
  const server = http.createServer((request, response) => {
    const answer = (body) => {
      response.writeHead(421);
      if (bodies.push(body) === 1) answerFirst(response);
      else response.end('not here');
    };
    text(request).then(answer, () => undefined);
  });
  const outcome = await fetch(await urlOf(server), { method: 'POST', body: 'a record' }).then(
    ({ status }) => status,
    ({ cause }) => cause.message,
  );
  // A repeat that fails may still reach the server, without its body.
  return [outcome, bodies.filter((body) => body !== '')];
}

export const programs = {
  'maxSockets of the global agent': () =>
    withSettings({ maxSockets: 2 }, async () => {
      const ports = new Set();
      const server = http.createServer(({ socket }, response) => {
        ports.add(socket.remotePort);
        response.end();
      });
      const url = await urlOf(server);
      const calls = Array.from({ length: 8 }, () => get(url));
      const pools = [count(http.globalAgent.sockets), count(http.globalAgent.requests)];
      await Promise.all(calls);
      return [pools, ports.size];
    }),

  'keepAlive of the global agent': () =>
    withSettings({ keepAlive: false }, async () => {
      const server = http.createServer(({ socket }, response) => {
        response.end(`${socket.remotePort}`);
      });
      const url = await urlOf(server);
      return (await get(url)) === (await get(url));
    }),

  'a global agent that has been replaced': async () => {
    const agent = http.globalAgent;
    http.globalAgent = new http.Agent({ keepAlive: false });
    const server = http.createServer(({ socket }, response) => {
      response.end(`${socket.remotePort}`);
    });
    const url = await urlOf(server);
    const isReused = (await get(url, { agent })) === (await get(url, { agent }));
    http.globalAgent = agent;
    agent.destroy();
    return isReused;
  },

  'destroy of the global agent, beside a fetch': async () => {
    const responses = [];
    const server = http.createServer((_request, response) => {
      if (responses.push(response) === 2) http.globalAgent.destroy();
    });
    const url = await urlOf(server);
    const fetched = fetch(url).then((response) => response.text());
    const { code } = await event(http.get(url), 'error');
    for (const response of responses) response.end('an answer');
    return [code, await fetched];
  },

  'a fetch whose server closes the connection': () =>
    Promise.all(
      [
        ({ socket }) => socket.end(),
        ({ socket }, response) => response.write('a', () => socket.end()),
      ].map(async (answer) =>
        fetch(await urlOf(http.createServer(answer)))
          .then((response) => response.text())
          .catch(({ message, cause }) => [message, cause.name, cause.code, cause.message]),
      ),
    ),

  'a socket whose timeout is a month': async () => {
    const server = http.createServer((_request, response) => setTimeout(() => response.end(), 20));
    const request = http.get(await urlOf(server), { timeout: 30 * 86_400_000 });
    const first = (name) => event(request, name).then(() => name);
    return Promise.race([first('timeout'), first('response')]);
  },

  'a POST that gets the status 421': () => misdirected((response) => response.end('not here')),

  'a POST that gets the status 421 in pieces': () =>
    misdirected((response) => response.write('not')),
};
